package io.ringkv.support.archive;

import com.google.common.collect.Iterators;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.Manifest;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.client.backup.Shards;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.SortedSpool;
import io.ringkv.rpc.AccessRules;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.support.KeyspaceRules;
import io.ringkv.rpc.support.SavedKeyspaces;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A cut that is still pinned, and may become a point. */
final class OpenCut {
    private static final int LEASE_MEMORY_BYTES = 256 << 10;

    private final long number;
    private final PinnedState state;
    private final SortedSpool leases;
    private final Set<KeySource> deleted;
    private final Instant time;
    private final int firstSegment;
    private final long changeBytes;

    /**
     * @param number counts the attempts of this process from 1
     * @param leases from {@link #saveLeases}
     * @param deleted the keyspaces of the cut that have been deleted since. The writer's lock guards it
     * @param firstSegment was not yet written when the cut began, so no earlier one has a change after the cut
     * @param changeBytes the size of all changes that the archive had received
     */
    OpenCut(
            long number,
            PinnedState state,
            SortedSpool leases,
            Set<KeySource> deleted,
            Instant time,
            int firstSegment,
            long changeBytes) {
        this.number = number;
        this.state = state;
        this.leases = leases;
        this.deleted = deleted;
        this.time = time;
        this.firstSegment = firstSegment;
        this.changeBytes = changeBytes;
    }

    long number() {
        return number;
    }

    PinnedState state() {
        return state;
    }

    SortedSpool leases() {
        return leases;
    }

    Set<KeySource> deleted() {
        return deleted;
    }

    Instant time() {
        return time;
    }

    int firstSegment() {
        return firstSegment;
    }

    long changeBytes() {
        return changeBytes;
    }

    /**
     * Leases have no history, so they are read at once. There may be millions, so they wait on disk, in the order and
     * form of a point's file.
     */
    static SortedSpool saveLeases(PinnedState state, SortedSpool.Disk disk, Set<KeySource> deleted) {
        SortedSpool spool = new SortedSpool(disk, LEASE_MEMORY_BYTES);
        try {
            for (KeyspaceRecord keyspace : state.keyspaces()) {
                KeySource source = KeySource.of(keyspace);
                Entry header = ArchiveFile.entryOf(ArchiveRecord.newBuilder().setLeases(source.toMessage()));
                Iterator<Entry> entries = Iterators.concat(
                        Iterators.singletonIterator(header),
                        keyspace.getLeases() == 0 ? Collections.emptyIterator() : state.leases(source));
                try {
                    while (entries.hasNext()) {
                        spool.add(new byte[0], entries.next().toByteArray());
                    }
                } catch (RingKvException e) {
                    if (e.code() != ErrorCode.KEYSPACE_NOT_FOUND) {
                        throw e;
                    }
                    deleted.add(source);
                }
            }
            return spool;
        } catch (IOException | RuntimeException e) {
            spool.close();
            state.cut().close();
            throw e instanceof RuntimeException failure ? failure : new UncheckedIOException((IOException) e);
        }
    }

    /** The sources that its point needs. */
    Stream<KeySource> sources() {
        return state.revisions().keySet().stream().filter(source -> !deleted.contains(source));
    }

    boolean needs(KeySource source) {
        return state.revisions().containsKey(source) && !deleted.contains(source);
    }

    /** Describes the point, but without its bases and segments. */
    ArchiveRecord.Point.Builder toPoint() {
        ArchiveRecord.Point.Builder point = ArchiveRecord.Point.newBuilder()
                .setTimeMillis(time.toEpochMilli())
                .setClusterTimeMillis(state.cut().wallTimeMillis())
                .setLevel(Manifest.levelOf(state.cut().map()))
                .setChangeBytes(changeBytes);
        for (Shards.Point shard : state.cut().points()) {
            point.addPartsBuilder()
                    .setSource(KeySource.of(shard.range()).toMessage())
                    .setRevision(shard.revision())
                    .setShard(shard.shard().value())
                    .setShardTimeMillis(shard.shardTimeMillis());
        }
        for (KeyspaceRecord keyspace : state.keyspaces()) {
            if (deleted.contains(KeySource.of(keyspace))) {
                continue;
            }
            point.addPartsBuilder()
                    .setSource(KeySource.of(keyspace).toMessage())
                    .setRevision(keyspace.getRevision())
                    .setLimits(keyspace.getLimits())
                    .setSaved(SavedKeyspaces.of(keyspace));
        }
        PinnedState.LeftOut leftOut = state.leftOut(keyspace -> deleted.contains(KeySource.of(keyspace)));
        return point.addAllDeletedKeyspaces(leftOut.keyspaces()).addAllClosedMirrors(leftOut.mirrors());
    }

    void writeUsersAndLeases(ArchiveFile.Writer file) {
        AccessRules users = state.users();
        if (users.getSerializedSize() <= KeyspaceRules.WHOLE_BYTES_MAX) {
            file.add(ArchiveRecord.newBuilder().setUsers(users));
        } else {
            file.add(ArchiveRecord.newBuilder().setUsers(KeyspaceRules.withParts(users, List.of())));
            KeyspaceRules.pieces(users)
                    .forEach(piece -> file.add(ArchiveRecord.newBuilder().setMoreUsers(piece)));
        }
        try {
            leases.forEach((key, entry) -> file.add(Entry.parseFrom(entry)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void close() {
        leases.close();
        state.cut().close();
    }
}
