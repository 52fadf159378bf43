package io.ringkv.support.restore;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_END_RESTORE;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_LOAD;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_SCAN_LOADED;

import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import io.ringkv.client.backup.Backup;
import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.DataFile;
import io.ringkv.client.backup.KeyspaceCopy;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.Progress;
import io.ringkv.client.backup.RangeScan;
import io.ringkv.client.backup.RecordDigest;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.rpc.support.SavedKeyspaces;
import io.ringkv.rpc.support.UnboundCertificates;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Loads a backup into the closed shards of a cluster that was bootstrapped for it, verifies them, and opens them.
 *
 * <p>Invariant: no shard is open unless all shards were found to hold exactly the backup. So a run that finds an open
 * shard only has to open the others, and any other run starts from the beginning, which is safe because LOAD is.
 *
 * <p>The replicas build tables outside the log, and a LOAD only installs them. If a replica cannot do that, LOADs carry
 * the records.
 */
public final class Restore {
    /**
     * The shard time at which a shard opens. TTLs count from there, and the time of a closed shard, which starts at 0,
     * would need 34 years to reach it.
     */
    private static final long OPENING_TIME_MILLIS = 1L << 40;

    /** The bytes of batches that may be unanswered. As many again may be being collected. */
    private static final int WINDOW_BYTES = 16 << 20;

    /** A small batch counts as this much, which bounds the number of unanswered ones. */
    private static final int MIN_BATCH_BYTES = 64 << 10;

    /** A batch is larger only if it has a single record. */
    private static final int MAX_BATCH_BYTES = 384 << 10;

    /** A shard refuses more than 2 MiB in its queue. */
    private static final int BATCHES_PER_SHARD = 4;

    /** Each attempt sends all records again. */
    private static final int STAGING_ATTEMPTS = 3;

    /** How long an attempt waits for a replica that is starting or down. */
    private static final Duration REPLICA_WAIT = Duration.ofSeconds(20);

    /**
     * How many files, including those of earlier backups in the chain, are merged into one key order. A chunk of each
     * is in memory.
     */
    private static final int MERGED_FILES_MAX = 32;

    private final Backup backup;
    private final Shards shards;
    private final Duration timeout;
    private final Progress progress;
    private final ShardMap map;

    /**
     * Waits until the shards are placed.
     *
     * @param timeout of that wait, and of each request
     */
    public Restore(Backup backup, Shards shards, Duration timeout, Progress progress) {
        this.backup = backup;
        this.shards = shards;
        this.timeout = timeout;
        this.progress = progress;
        this.map = Waits.retrying(timeout, Waits::isTransient, () -> Cut.completeMap(shards));
    }

    /**
     * Does what earlier runs have left undone.
     *
     * @return false if all shards were open already
     */
    public boolean run() {
        List<Boolean> closed = closed(shards, map, timeout);
        if (!closed.contains(false)) {
            loadAndVerify();
        }
        if (closed.contains(true) && Feature.CONFIRMED_KEYSPACES.isActive(map.activeLevel())) {
            noteRefusedCertificates();
        }
        EndRestoreOp open = EndRestoreOp.newBuilder()
                .setShardTimeMillis(OPENING_TIME_MILLIS)
                .build();
        Waits.inParallel(
                map.shards(),
                shard -> Waits.result(shards.call(shard.id(), OPERATION_TYPE_END_RESTORE, open, timeout)));
        return closed.contains(true);
    }

    private void noteRefusedCertificates() {
        List<KeyspaceRecord> restored = Waits.inParallel(
                backup.manifest().keyspaces(),
                file -> Waits.result(shards.keyspace(file.name(), timeout).describe()));
        // The confirmations in the backup name other ids.
        UnboundCertificates.notice(backup.users(), restored).ifPresent(progress::note);
    }

    /**
     * Whether a shard still waits for a backup. Asks the shards, because a status shows one that is starting as open.
     */
    public static boolean isPending(Shards shards, Duration timeout) {
        return closed(shards, Cut.completeMap(shards), timeout).contains(true);
    }

    private static List<Boolean> closed(Shards shards, ShardMap map, Duration timeout) {
        return Waits.inParallel(map.shards(), shard -> isClosed(shards, shard, timeout));
    }

    private static boolean isClosed(Shards shards, ShardRecord shard, Duration timeout) {
        try {
            Waits.result(shards.call(shard.id(), OPERATION_TYPE_LOAD, LoadOp.getDefaultInstance(), timeout));
            return true;
        } catch (RingKvException e) {
            if (e.code() == ErrorCode.RESTORE_ENDED) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Loads and verifies the users, roles and records. The shards stay closed.
     *
     * @throws RingKvException {@code RESTORE_MISMATCH}
     */
    public void loadAndVerify() {
        Manifest manifest = backup.manifest();
        backup.leftOut().forEach(progress::note);
        backup.unknownEnd().ifPresent(progress::note);
        SavedKeyspaces.adviceOnMirrors(manifest.keyspaces().stream()
                        .filter(file -> file.saved().hasMirror())
                        .map(Manifest.Keyspace::name)
                        .toList())
                .ifPresent(progress::note);

        if (!manifest.usersChecksum().isEmpty()) {
            restoreUsers(backup.users());
        }
        // An earlier run may have left all records.
        if (!installTables() && !readBack().equals(manifest.digest())) {
            new Loader(
                            WINDOW_BYTES,
                            (shard, records) -> load(shard, LoadOp.newBuilder().addAllEntries(records)))
                    .run();
            verify();
        }
        if (!manifest.keyspaces().isEmpty()) {
            progress.begin(
                    "Loading keyspaces",
                    manifest.keyspaces().stream()
                            .mapToLong(Manifest.Keyspace::dataBytes)
                            .sum());
            Waits.inParallel(manifest.keyspaces(), this::restoreKeyspace);
        }
    }

    private CompletableFuture<Reply> load(ShardId shard, LoadOp.Builder operation) {
        return shards.call(shard, OPERATION_TYPE_LOAD, operation.build(), timeout);
    }

    /** Returns whether the shards now hold exactly the backup's records. */
    private boolean installTables() {
        for (int attempt = 1; attempt <= STAGING_ATTEMPTS; attempt++) {
            boolean hasBegun = false;
            try (TableStaging staging = Waits.retrying(
                    Comparators.min(timeout, REPLICA_WAIT),
                    Waits::isTransient,
                    () -> new TableStaging(shards, OPENING_TIME_MILLIS, timeout))) {
                hasBegun = true;
                return stageAndInstall(staging);
            } catch (RingKvException e) {
                if (!Waits.isTransient(e) && e.code() != ErrorCode.OPERATION_UNSUPPORTED) {
                    throw e;
                }
                boolean repeats = hasBegun && attempt < STAGING_ATTEMPTS;
                progress.note((repeats ? "Starting again. " : "Loading through the Raft log, which is slower. ")
                        + e.getMessage());
                if (!repeats) {
                    break;
                }
            }
        }
        return false;
    }

    private boolean stageAndInstall(TableStaging staging) {
        // Each replica gets its own copy of a batch.
        new Loader(WINDOW_BYTES / Math.max(1, map.replicationFactor()), staging::add).run();
        Map<ShardId, StagedRecords> staged = new HashMap<>();
        map.shards().forEach(shard -> staged.put(shard.id(), staging.finish(shard.id())));
        requireBackup(staging.digest());
        staging.requireSameReplicas(shards.map());
        return !Waits.inParallel(List.copyOf(staged.entrySet()), each -> install(each.getKey(), each.getValue()))
                .contains(false);
    }

    /** Returns whether the shard had no keys, and now has these. */
    private boolean install(ShardId shard, StagedRecords records) {
        if (records.getKeys() == 0) {
            return digest(Objects.requireNonNull(map.shard(shard))).records() == 0;
        }
        try {
            Waits.result(load(shard, LoadOp.newBuilder().setInstall(records)));
            return true;
        } catch (RingKvException e) {
            if (e.family() == ErrorFamily.CONDITION_FAILED) {
                return false;
            }
            throw e;
        }
    }

    /**
     * Reads all records of the closed shards, and compares them with the backup.
     *
     * @throws RingKvException {@code RESTORE_MISMATCH}
     */
    public void verify() {
        requireBackup(readBack());
    }

    private RecordDigest readBack() {
        progress.begin("Verifying", shardBytes());
        return Waits.inParallel(map.shards(), this::digest).stream().reduce(RecordDigest.EMPTY, RecordDigest::plus);
    }

    private long shardBytes() {
        return backup.manifest().shards().stream()
                .mapToLong(Manifest.Shard::dataBytes)
                .sum();
    }

    private void requireBackup(RecordDigest found) {
        RecordDigest expected = backup.manifest().digest();
        if (!found.equals(expected)) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH, "The new cluster has " + found + ", and the backup has " + expected);
        }
    }

    private KeyspaceRecord restoreKeyspace(Manifest.Keyspace file) {
        // Several are loaded at once, so their steps are not shown. Each byte is loaded and then verified, and counts
        // half each time.
        Progress shared = new Progress() {
            @Override
            public void add(long moreRecords, long moreBytes) {
                progress.add(0, moreBytes / 2);
            }
        };
        // An earlier run may have opened it. In a closed shard, it counts as unused.
        return new KeyspaceCopy(shards.keyspace(file.name(), timeout), shared)
                .restore(backup, file, shards.map(), OPENING_TIME_MILLIS, () -> {}, progress::note);
    }

    private void restoreUsers(AccessRules expected) {
        shards.installUsers(expected, timeout);
        AccessRules found = shards.users(timeout);
        if (!found.getUsersList().equals(expected.getUsersList())
                || !found.getRolesList().equals(expected.getRolesList())
                || !found.getProtectedKeyspacesList().containsAll(expected.getProtectedKeyspacesList())
                || !Set.copyOf(found.getDeletedKeyspacesList()).containsAll(expected.getDeletedKeyspacesList())
                || (expected.getEnabled() && !found.getEnabled())) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH,
                    "The users and roles of the new cluster differ from those of the backup");
        }
    }

    private RecordDigest digest(ShardRecord shard) {
        List<Shards.Point> whole = List.of(new Shards.Point(shard.id(), shard.range(), 0, 0));
        Iterator<Entry> entries =
                new RangeScan(shards, OPERATION_TYPE_SCAN_LOADED, whole, ScanOp.getDefaultInstance(), timeout);
        RecordDigest digest = RecordDigest.EMPTY;
        while (entries.hasNext()) {
            Entry entry = entries.next();
            digest = digest.plus(entry, OPENING_TIME_MILLIS);
            progress.add(1, DataFile.bytesOf(entry));
        }
        return digest;
    }

    /** Sends each shard its records in batches. They are in key order for each {@link #MERGED_FILES_MAX} files. */
    private final class Loader {
        private record Sent(CompletableFuture<?> reply, int bytes) {}

        private static final class Batch {
            final List<Entry> records = new ArrayList<>();
            final Deque<CompletableFuture<?>> replies = new ArrayDeque<>();
            int bytes;
        }

        private final int windowBytes;
        private final int batchBytes;
        private final BiFunction<ShardId, List<Entry>, CompletableFuture<?>> sender;
        private final Map<ShardId, Batch> batches = new HashMap<>();
        private final Deque<Sent> unanswered = new ArrayDeque<>();
        private int bytes;

        /** @param sender must not keep the list */
        Loader(int windowBytes, BiFunction<ShardId, List<Entry>, CompletableFuture<?>> sender) {
            this.windowBytes = windowBytes;
            this.batchBytes =
                    Math.min(MAX_BATCH_BYTES, windowBytes / map.shards().size());
            this.sender = sender;
        }

        void run() {
            progress.begin("Loading", shardBytes());
            for (List<Manifest.Shard> files :
                    Lists.partition(backup.manifest().shards(), Math.max(1, MERGED_FILES_MAX / backup.chainLength()))) {
                backup.read(files, this::add);
            }
            batches.forEach(this::send);
            drainTo(0);
        }

        private void add(Entry stored) {
            Entry record = !ExpiryTime.isShardTime(stored.getExpiresAt())
                    ? stored
                    : stored.toBuilder()
                            .setExpiresAt(stored.getExpiresAt() + OPENING_TIME_MILLIS)
                            .build();
            ShardId shard = Objects.requireNonNull(
                            map.shardFor(KeyHash.token(record.getKey().toByteArray())))
                    .id();
            Batch batch = batches.computeIfAbsent(shard, first -> new Batch());
            int size = DataFile.bytesOf(record);
            if (batch.bytes + size > batchBytes || batch.records.size() == DataFile.CHUNK_RECORDS) {
                send(shard, batch);
            }
            batch.records.add(record);
            batch.bytes += size;
        }

        private void send(ShardId shard, Batch batch) {
            if (batch.bytes == 0) {
                return;
            }
            int size = Math.max(MIN_BATCH_BYTES, batch.bytes);
            drainTo(Math.max(0, windowBytes - size));
            if (batch.replies.size() == BATCHES_PER_SHARD) {
                Waits.result(batch.replies.removeFirst());
            }
            batch.replies.add(sender.apply(shard, batch.records));
            unanswered.add(new Sent(batch.replies.getLast(), size));
            bytes += size;
            progress.add(batch.records.size(), batch.bytes);
            batch.records.clear();
            batch.bytes = 0;
        }

        private void drainTo(int mostBytes) {
            while (bytes > mostBytes) {
                Sent oldest = unanswered.removeFirst();
                Waits.result(oldest.reply());
                bytes -= oldest.bytes();
            }
        }
    }
}
