package io.ringkv.client.archive;

import io.ringkv.client.backup.Cut;
import io.ringkv.client.backup.KeySource;
import io.ringkv.client.backup.PinnedState;
import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.KeyspaceRecord;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A cut that is still pinned, and may become a point.
 *
 * @param number counts the cuts of this process from 1
 * @param firstSegment was not yet written when the cut began, so no earlier one has a change after the cut
 * @param changeBytes the size of all changes that the archive had received
 */
record OpenCut(
        long number,
        PinnedState state,
        Map<KeySource, List<Entry>> leases,
        Instant time,
        int firstSegment,
        long changeBytes) {

    /** Describes the point, but without its bases and segments. */
    ArchiveRecord.Point.Builder toPoint() {
        ArchiveRecord.Point.Builder point = ArchiveRecord.Point.newBuilder()
                .setTimeMillis(time.toEpochMilli())
                .setLevel(state.cut().map().activeLevel())
                .setChangeBytes(changeBytes);
        for (Cut.Point shard : state.cut().points()) {
            point.addPartsBuilder()
                    .setSource(KeySource.of(shard.range()).toMessage())
                    .setRevision(shard.revision())
                    .setShard(shard.shard().value())
                    .setShardTimeMillis(shard.shardTimeMillis());
        }
        for (KeyspaceRecord keyspace : state.keyspaces()) {
            point.addPartsBuilder()
                    .setSource(KeySource.of(keyspace).toMessage())
                    .setRevision(keyspace.getRevision())
                    .setLimits(keyspace.getLimits());
        }
        return point;
    }

    void writeUsersAndLeases(ArchiveFile.Writer file) {
        file.add(ArchiveRecord.newBuilder().setUsers(state.users()));
        leases.forEach((source, entries) -> {
            file.add(ArchiveRecord.newBuilder().setLeases(source.toMessage()));
            entries.forEach(file::add);
        });
    }
}
