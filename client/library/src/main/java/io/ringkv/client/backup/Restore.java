package io.ringkv.client.backup;

import static io.ringkv.rpc.OperationType.OPERATION_TYPE_END_RESTORE;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_LOAD;
import static io.ringkv.rpc.OperationType.OPERATION_TYPE_SCAN_LOADED;

import com.google.common.collect.Lists;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.EndRestoreOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.LoadOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanOp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * Loads a backup into the closed shards of a cluster that was bootstrapped for it, verifies them, and opens them.
 *
 * <p>Invariant: no shard is open unless all shards were found to hold exactly the backup. So a run that finds an open
 * shard only has to open the others, and any other run starts from the beginning, which is safe because LOAD is.
 */
public final class Restore {
    /**
     * The shard time at which a shard opens. TTLs count from there, and the time of a closed shard, which starts at 0,
     * would need 34 years to reach it.
     */
    private static final long OPENING_TIME_MILLIS = 1L << 40;

    /** The bytes of LOAD operations that may be unanswered. As many again may be being collected. */
    private static final int WINDOW_BYTES = 16 << 20;

    /** A small operation counts as this much, which bounds the number of unanswered operations. */
    private static final int MIN_LOAD_BYTES = 64 << 10;

    /** A LOAD is larger only if it has a single record. */
    private static final int MAX_LOAD_BYTES = 768 << 10;

    /** A shard refuses more than 2 MiB in its queue, and a LOAD that is sent again is out of order. */
    private static final int LOADS_PER_SHARD = 2;

    /** How many files, including those of earlier backups in the chain, are merged into one key order. A chunk of each is in memory. */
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
        EndRestoreOp open = EndRestoreOp.newBuilder()
                .setShardTimeMillis(OPENING_TIME_MILLIS)
                .build();
        Waits.inParallel(
                map.shards(),
                shard -> Waits.result(shards.call(shard.id(), OPERATION_TYPE_END_RESTORE, open, timeout)));
        return closed.contains(true);
    }

    /** Whether a shard still waits for a backup. Asks the shards, because a status shows one that is starting as open. */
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
     * Loads the users, roles and records, and reads them back. The shards stay closed.
     *
     * @throws RingKvException {@code RESTORE_MISMATCH}
     */
    public void loadAndVerify() {
        Manifest manifest = backup.manifest();
        if (!manifest.usersChecksum().isEmpty()) {
            restoreUsers(backup.users());
        }
        progress.begin("Loading", manifest.dataBytes());
        Loader loader = new Loader();
        for (List<Manifest.Shard> files :
                Lists.partition(manifest.shards(), Math.max(1, MERGED_FILES_MAX / backup.chainLength()))) {
            backup.read(files, loader::add);
        }
        loader.finish();

        progress.begin("Verifying", manifest.dataBytes());
        RecordDigest found =
                Waits.inParallel(map.shards(), this::digest).stream().reduce(RecordDigest.EMPTY, RecordDigest::plus);
        if (!found.equals(manifest.digest())) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH,
                    "The new cluster has " + found + ", and the backup has " + manifest.digest());
        }
        manifest.keyspaces().forEach(this::restoreKeyspace);
    }

    private void restoreKeyspace(Manifest.Keyspace file) {
        KeyspaceCopy copy = new KeyspaceCopy(shards.keyspace(file.name(), timeout), progress);
        // An earlier run may have opened it. In a closed shard, it counts as unused.
        copy.restore(backup, file, OPENING_TIME_MILLIS, () -> {});
    }

    private void restoreUsers(AccessRules expected) {
        shards.installUsers(expected, timeout);
        AccessRules found = shards.users(timeout);
        if (!found.getUsersList().equals(expected.getUsersList())
                || !found.getRolesList().equals(expected.getRolesList())
                || !found.getProtectedKeyspacesList().containsAll(expected.getProtectedKeyspacesList())
                || (expected.getEnabled() && !found.getEnabled())) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH,
                    "The users and roles of the new cluster differ from those of the backup");
        }
    }

    private RecordDigest digest(ShardRecord shard) {
        List<Cut.Point> whole = List.of(new Cut.Point(shard.id(), shard.range(), 0, 0));
        Iterator<Entry> entries =
                new RangeScan(shards, OPERATION_TYPE_SCAN_LOADED, whole, ScanOp.getDefaultInstance(), timeout);
        RecordDigest digest = RecordDigest.EMPTY;
        while (entries.hasNext()) {
            Entry entry = entries.next();
            digest = digest.plus(shiftExpiry(entry, -OPENING_TIME_MILLIS));
            progress.add(1, DataFile.bytesOf(entry));
        }
        return digest;
    }

    private static Entry shiftExpiry(Entry entry, long millis) {
        return !ExpiryTime.isShardTime(entry.getExpiresAt())
                ? entry
                : entry.toBuilder().setExpiresAt(entry.getExpiresAt() + millis).build();
    }

    /**
     * Sends each shard its records in key order, so that its replicas write them straight into tables. Those do not overlap, and need no merge.
     */
    private final class Loader {
        private record Sent(CompletableFuture<Reply> reply, int bytes) {}

        private static final class Batch {
            final LoadOp.Builder load = LoadOp.newBuilder().setMoreInOrder(true);
            final Deque<CompletableFuture<Reply>> replies = new ArrayDeque<>();
            int bytes;
        }

        private final int batchBytes =
                Math.min(MAX_LOAD_BYTES, WINDOW_BYTES / map.shards().size());
        private final Map<ShardId, Batch> batches = new HashMap<>();
        private final Deque<Sent> unanswered = new ArrayDeque<>();
        private int bytes;

        void add(Entry stored) {
            Entry record = shiftExpiry(stored, OPENING_TIME_MILLIS);
            ShardId shard = Objects.requireNonNull(
                            map.shardFor(KeyHash.token(record.getKey().toByteArray())))
                    .id();
            Batch batch = batches.computeIfAbsent(shard, first -> new Batch());
            int size = DataFile.bytesOf(record);
            if (batch.bytes + size > batchBytes || batch.load.getEntriesCount() == DataFile.CHUNK_RECORDS) {
                send(shard, batch);
            }
            batch.load.addEntries(record);
            batch.bytes += size;
        }

        void finish() {
            batches.forEach(this::send);
            drainTo(0);
            // An empty LOAD ends the sequence, so the replicas finish their last tables.
            var unused = closed(shards, map, timeout);
        }

        private void send(ShardId shard, Batch batch) {
            if (batch.bytes == 0) {
                return;
            }
            int size = Math.max(MIN_LOAD_BYTES, batch.bytes);
            drainTo(WINDOW_BYTES - size);
            if (batch.replies.size() == LOADS_PER_SHARD) {
                Waits.result(batch.replies.removeFirst());
            }
            batch.replies.add(shards.call(shard, OPERATION_TYPE_LOAD, batch.load.build(), timeout));
            unanswered.add(new Sent(batch.replies.getLast(), size));
            bytes += size;
            progress.add(batch.load.getEntriesCount(), batch.bytes);
            batch.load.clearEntries();
            batch.bytes = 0;
        }

        void drainTo(int mostBytes) {
            while (bytes > mostBytes) {
                Sent oldest = unanswered.removeFirst();
                Waits.result(oldest.reply());
                bytes -= oldest.bytes();
            }
        }
    }
}
