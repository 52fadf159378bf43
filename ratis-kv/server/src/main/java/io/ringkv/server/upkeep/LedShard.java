package io.ringkv.server.upkeep;

import com.google.protobuf.MessageLite;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.lock.KeyLockQueue;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardSummary;
import java.util.concurrent.CompletableFuture;

/**
 * A shard that this server leads, at one moment.
 *
 * @param reader its state
 * @param now its shard time
 * @param locks its lock queue
 */
record LedShard(
        ShardReplica replica,
        ShardReader reader,
        ShardMeta meta,
        ShardSummary summary,
        long now,
        ShardLogEntries entries,
        KeyLockQueue locks) {
    /** Proposes an operation, and returns the number in its outcome. */
    CompletableFuture<Long> propose(Opcode type, MessageLite body) {
        return replica.submit(entries.operation(meta, replica.shardTimeMillis(), type, body))
                .thenApply(outcome -> outcome.operations().get(0).number())
                .toCompletableFuture();
    }
}
