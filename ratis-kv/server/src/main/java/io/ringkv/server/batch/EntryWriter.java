package io.ringkv.server.batch;

import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import java.util.List;

/** Encodes several operations as one log entry. */
@FunctionalInterface
public interface EntryWriter {
    /**
     * Encodes an entry with the current shard time, epochs and proposer.
     *
     * @param operations in the order in which they are to be applied, at least one
     */
    byte[] encode(ShardReplica replica, ShardMeta meta, List<PendingWrite> operations);
}
