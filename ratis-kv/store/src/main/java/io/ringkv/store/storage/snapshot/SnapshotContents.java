package io.ringkv.store.storage.snapshot;

import io.ringkv.shard.ClientSession;
import io.ringkv.shard.Digest;
import io.ringkv.shard.ShardMeta;
import java.util.List;

/**
 * A point-in-time state to be written as a snapshot. The records are supplied separately, by a cursor.
 *
 * @param header the file header
 * @param meta the shard's metadata
 * @param sessions frozen sessions, by ascending id
 * @param configuration the Raft configuration, opaque; empty when unknown
 * @param keys expected number of records
 * @param dataBytes expected total size of internal keys and records
 * @param digest expected digest of the state
 */
public record SnapshotContents(
        SnapshotHeader header,
        ShardMeta meta,
        List<ClientSession> sessions,
        byte[] configuration,
        long keys,
        long dataBytes,
        Digest digest) {
    /** Keeps the list unmodifiable. */
    public SnapshotContents {
        sessions = List.copyOf(sessions);
    }
}
