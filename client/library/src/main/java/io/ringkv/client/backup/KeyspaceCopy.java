package io.ringkv.client.backup;

import com.google.protobuf.ByteString;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.keyspace.KeyspacePager;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceAlarm;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.rpc.KeyspaceLineage;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.State;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.SavedKeyspace;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.rpc.support.SavedKeyspaces;
import io.ringkv.rpc.support.Secrets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Reads, loads and deletes a whole keyspace, for backups and imports. The methods block. Leases travel as entries
 * without a key.
 *
 * <p>Invariant: a keyspace that was loaded opens only after it was read back and found equal to its source.
 */
public final class KeyspaceCopy {
    private static final int LOAD_BYTES = 256 << 10;

    /** For a lease that may still run: long enough for its holder to reconnect and renew it. */
    private static final long UNKNOWN_LEASE_SECONDS = 600;

    private static final long POLL_MILLIS = 100;

    private final KeyspaceCalls calls;
    private final Progress progress;
    private OptionalLong checkedId = OptionalLong.empty();

    public KeyspaceCopy(KeyspaceCalls calls, Progress progress) {
        this.calls = calls;
        this.progress = progress;
    }

    public KeyspaceCalls calls() {
        return calls;
    }

    public Progress progress() {
        return progress;
    }

    /** The content of a keyspace: first its leases, then its keys. */
    public interface Source {
        void read(Consumer<Entry> entries);
    }

    /** Asks the leaders of all shards for their keyspaces. */
    public static List<KeyspaceRecord> list(Shards shards, Duration timeout) {
        return Waits.retrying(timeout, e -> e.code() == ErrorCode.RANGE_CHANGED, () -> {
            return Waits.inParallel(
                            shards.map().shards(),
                            shard -> Waits.result(shards.keyspacesIn(shard.id(), shard.range(), timeout)))
                    .stream()
                    .flatMap(List::stream)
                    .toList();
        });
    }

    /** Returns the record of the keyspace, or throws KEYSPACE_NOT_FOUND. */
    public KeyspaceRecord existing() {
        KeyspaceRecord keyspace = Waits.result(calls.describe());
        if (keyspace.getState() == State.DELETED) {
            throw calls.notFound();
        }
        return keyspace;
    }

    /** Deletes the keyspace, and waits until its name is free. */
    public void delete(long id) {
        awaitFreeName(calls.delete(id));
    }

    private void awaitFreeName(CompletableFuture<Reply> deletion) {
        Waits.result(deletion);
        while (Waits.result(calls.describe()).getState() == State.DELETING) {
            Waits.sleep(POLL_MILLIS);
        }
    }

    /**
     * Makes later loads fail with KEYSPACE_EXISTS if the name has had another keyspace since this record, for which the
     * caller has decided what becomes of the users and certificates.
     */
    public void replaceOnly(KeyspaceRecord checked) {
        checkedId = OptionalLong.of(checked.getId());
    }

    /**
     * Creates the keyspace from a source. It takes the place of an empty one, and of what an interrupted load has left.
     *
     * @param deletedKeys what the revision has deleted in the source, for watches that start there
     * @param limits those that are 0 stay as they were; without a quota, the keyspace gets room for twice its data
     * @param openMillis the shard time from which the leases run, if that is in the future
     * @param whileClosed runs once the keyspace is created, before it gets any key
     * @throws RingKvException KEYSPACE_EXISTS or RESTORE_MISMATCH
     */
    public KeyspaceRecord load(
            Source source,
            long revision,
            List<ByteString> deletedKeys,
            KeyspaceLimits limits,
            long openMillis,
            Runnable whileClosed) {
        KeyspaceAdminOp.Create.Builder create =
                KeyspaceAdminOp.Create.newBuilder().setLoadRevision(revision).setLimits(limits);
        return open(fill(source, create.build(), deletedKeys, whileClosed), limits, openMillis);
    }

    /** The first part of {@link #load}, which leaves the keyspace closed. Returns its id. */
    public long fill(Source source, KeyspaceAdminOp.Create wanted, List<ByteString> deletedKeys, Runnable whileClosed) {
        return replace(unfenced(), source, wanted, deletedKeys, whileClosed);
    }

    /** The present record, unless it is fenced or an open mirror. */
    private KeyspaceRecord unfenced() {
        KeyspaceRecord former = Waits.result(calls.describe());
        if (former.getState() == State.OPEN && KeyspaceMirrors.isFenced(former)) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                    .sentence("The keyspace " + calls.name() + " is fenced, because another one has taken over from it")
                    .advice("Use that one, choose another name, or run ringkv keyspace delete")
                    .build();
        } else if (former.getState() == State.OPEN && former.hasMirror()) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_MIRRORED)
                    .sentence("The keyspace " + calls.name() + " is a mirror, which its process copies again after a"
                            + " deletion")
                    .advice("Choose another name, or stop ringkv keyspace mirror and then run ringkv keyspace delete")
                    .build();
        }
        return former;
    }

    private long replace(
            KeyspaceRecord former,
            Source source,
            KeyspaceAdminOp.Create wanted,
            List<ByteString> deletedKeys,
            Runnable whileClosed) {
        if (checkedId.orElse(former.getId()) != former.getId()) {
            throw RingKvException.builder(ErrorCode.KEYSPACE_EXISTS)
                    .sentence("Another keyspace " + calls.name() + " was created while this command ran")
                    .advice("Check whose it is, and run the command again")
                    .build();
        }
        KeyspaceAdminOp.Create.Builder create = wanted.toBuilder().setFormerId(former.getId());
        if (former.getState() != State.DELETED) {
            awaitFreeName(calls.administer(
                    former.getId(), KeyspaceAdminOp.newBuilder().setDeleteUnused(true)));
            create.setLimits(former.getLimits()).mergeLimits(wanted.getLimits());
        }
        long id = Waits.result(calls.create(create, ThreadLocalRandom.current()));
        whileClosed.run();
        verify(id, send(source, deletedKeys, part -> Waits.result(calls.load(id, part, ThreadLocalRandom.current()))));
        return id;
    }

    /** Divides a source into the parts of a load, and returns the digest of their entries. */
    public RecordDigest send(Source source, List<ByteString> deletedKeys, Consumer<KeyspaceAdminOp.Load> parts) {
        progress.begin("Loading keyspace " + calls.name(), 0);
        if (!deletedKeys.isEmpty()) {
            parts.accept(KeyspaceAdminOp.Load.newBuilder()
                    .addAllDeletedKeys(deletedKeys)
                    .build());
        }
        Loader loader = new Loader(parts);
        source.read(addingLostLeases(loader, KeyspaceMessages.MIN_LEASE_SECONDS, lease -> {}));
        loader.flush();
        return loader.digest;
    }

    /** The second part of {@link #load}. */
    public KeyspaceRecord open(long id, KeyspaceLimits limits, long openMillis) {
        KeyspaceRecord loaded = existing();
        if (limits.getQuotaBytes() == 0
                && 2 * loaded.getDataBytes() > loaded.getLimits().getQuotaBytes()) {
            Waits.result(calls.setLimits(
                    id,
                    KeyspaceLimits.newBuilder()
                            .setQuotaBytes(2 * loaded.getDataBytes())
                            .build()));
        }
        Waits.result(calls.administer(id, KeyspaceAdminOp.newBuilder().setOpenMillis(openMillis)));
        return existing();
    }

    /**
     * Loads a keyspace of a backup. Its revision jumps, so that every watcher lists again; that of a mirror stays its
     * source's.
     *
     * @param openMillis 0, or the shard time at which the closed shard of a new cluster will open
     * @param missing receives a sentence for each lease, alarm or role of a mirror that does not return as it was
     */
    public KeyspaceRecord restore(
            Backup backup,
            Manifest.Keyspace file,
            ShardMap cluster,
            long openMillis,
            Runnable whileClosed,
            Consumer<String> missing) {

        long lostSeconds = backup.knowsAllLeases() ? KeyspaceMessages.MIN_LEASE_SECONDS : UNKNOWN_LEASE_SECONDS;
        String loss = backup.knowsAllLeases()
                ? " had ended when the backup read it, so its keys expire in "
                : " was granted after the keyspace's last point, so its TTL and owner are unknown. It now has a TTL of ";
        Source source = entries -> {
            Consumer<Entry> complete = addingLostLeases(
                    entries, lostSeconds, lease -> missing.accept(nameOf(lease) + loss + lostSeconds + " s."));
            backup.read(List.of(file), entry -> {
                int owner = entry.getKey().isEmpty() ? KeyspaceMessages.ownerOf(entry) : 0;
                if (owner == 0) {
                    complete.accept(entry);
                } else {
                    // The tag of a keyspace's user depends on the name of the keyspace.
                    String user = backup.ownerIn(file.name(), owner).orElse("");
                    complete.accept(
                            user.startsWith(file.name() + "/")
                                    ? KeyspaceMessages.withOwner(
                                            entry,
                                            Secrets.tag(calls.name()
                                                    + user.substring(file.name().length())))
                                    : entry);
                }
            });
        };
        Instant now = Instant.now();
        SavedKeyspace saved = withLaterFences(backup, file, cluster, missing);
        KeyspaceAdminOp.Create create = SavedKeyspaces.restoring(
                        SavedKeyspaces.returning(saved, file.name(), cluster, calls.name()),
                        file.revision(),
                        backup.restoreRevision(file, now),
                        ThreadLocalRandom.current().nextInt(1, KeyspaceMirrors.TAG_LIMIT),
                        now.toEpochMilli())
                .setLimits(file.limits())
                .build();
        if (!saved.hasLineage() && file.name().equals(calls.name())) {
            // A backup from below feature level 7 has no id. An origin that no other keyspace has still marks the copy.
            create = create.toBuilder()
                    .addOrigins(KeyspaceLineage.Origin.newBuilder()
                            .setId(ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE))
                            .setRevision(file.revision()))
                    .build();
        }
        SavedKeyspaces.missing(saved, file.name(), cluster, calls.name()).forEach(missing);
        if (!backup.knowsAllLeases() && (create.hasMirror() || create.getAlarmsCount() > 0)) {
            missing.accept("The revision is after the last point of keyspace " + file.name() + ", which then "
                    + (create.hasMirror()
                            ? "was a mirror. If it was promoted since, it has writes of its own: open it with"
                                    + " ringkv keyspace promote --force, and do not mirror it again."
                            : "had an alarm or a fence. It has that again, although it may have ended since."));
        }
        // In a closed shard, a fence stems from an earlier run of this restore.
        KeyspaceRecord former = openMillis == 0 ? unfenced() : Waits.result(calls.describe());
        KeyspaceCopy copy = new KeyspaceCopy(calls, progress.expecting(file.dataBytes()));
        return open(copy.replace(former, source, create, List.of(), whileClosed), file.limits(), openMillis);
    }

    /** Under its own name or in its source's place, the keyspace would otherwise take writes beside its successor. */
    private SavedKeyspace withLaterFences(
            Backup backup, Manifest.Keyspace file, ShardMap cluster, Consumer<String> missing) {
        Predicate<SavedKeyspace> isOwnMirror = saved -> SavedKeyspaces.replacesSource(saved, cluster, calls.name());
        if (!file.name().equals(calls.name()) && !isOwnMirror.test(file.saved())) {
            return file.saved();
        }
        List<KeyspaceAlarm> fences = backup.laterFences(file, isOwnMirror);
        if (fences.isEmpty()) {
            backup.unknownEnd().ifPresent(missing);
            return file.saved();
        }
        missing.accept("Keyspace " + calls.name()
                + " was fenced after this point, because another one has taken over from it, so it"
                + " gets that fence too. Restore it under another name to get one that takes writes. If its successor"
                + " will never serve, or was the keyspace that this restore replaces, run ringkv keyspace set "
                + calls.name() + " --lift-fence.");
        // The name may have changed hands since a mirror was last equal to its source.
        long ownedMillis = file.saved().hasMirror()
                ? Math.max(0, file.saved().getMirror().getBeat().getEqualWallMillis())
                : backup.manifest().created().toEpochMilli();
        return file.saved().toBuilder()
                .addAllAlarms(fences)
                .setFencedWallMillis(ownedMillis)
                .build();
    }

    private String nameOf(ByteString lease) {
        return "Lease " + HexFormat.of().toHexDigits(KeyspaceMessages.leaseId(lease)) + " of keyspace " + calls.name();
    }

    private void verify(long id, RecordDigest expected) {
        progress.begin("Verifying keyspace " + calls.name(), 0);
        RecordDigest[] found = {RecordDigest.EMPTY};
        read(id, entry -> {
            found[0] = found[0].plus(entry);
            progress.add(1, entry.getSerializedSize());
        });
        if (!found[0].equals(expected)) {
            throw new RingKvException(
                    ErrorCode.RESTORE_MISMATCH,
                    "The keyspace " + calls.name() + " has " + found[0] + ", and its source has " + expected);
        }
    }

    /** Reads the present leases and keys. */
    private void read(long id, Consumer<Entry> entries) {
        for (KeyspacePager pages : KeyspacePager.ofContent(calls::read, id, 0)) {
            while (pages.hasNext()) {
                Waits.result(pages.next()).getEntriesList().forEach(entries);
            }
        }
    }

    /** Leases have no history, so a key may name one that the source lacks. It gets this TTL. */
    private static Consumer<Entry> addingLostLeases(Consumer<Entry> entries, long seconds, Consumer<ByteString> lost) {
        Set<Long> leases = new HashSet<>(Set.of(0L));
        return entry -> {
            if (leases.add(KeyspaceMessages.leaseId(entry.getLease()))
                    && !entry.getKey().isEmpty()) {
                lost.accept(entry.getLease());
                long leftMillis = seconds > KeyspaceMessages.MIN_LEASE_SECONDS ? 1_000 * seconds : 0;
                entries.accept(KeyspaceMessages.leaseEntry(entry.getLease(), seconds, leftMillis));
            }
            entries.accept(entry);
        };
    }

    private final class Loader implements Consumer<Entry> {
        private final Consumer<KeyspaceAdminOp.Load> parts;
        private final KeyspaceAdminOp.Load.Builder chunk = KeyspaceAdminOp.Load.newBuilder();
        private RecordDigest digest = RecordDigest.EMPTY;
        private int bytes;

        Loader(Consumer<KeyspaceAdminOp.Load> parts) {
            this.parts = parts;
        }

        @Override
        public void accept(Entry entry) {
            digest = digest.plus(entry);
            chunk.addEntries(entry);
            bytes += entry.getSerializedSize();
            if (bytes >= LOAD_BYTES) {
                flush();
            }
        }

        void flush() {
            parts.accept(chunk.build());
            progress.add(chunk.getEntriesCount(), bytes);
            chunk.clear();
            bytes = 0;
        }
    }
}
