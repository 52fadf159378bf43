package io.ringkv.server.upkeep;

import com.google.protobuf.MessageLite;
import io.ringkv.common.wire.Opcode;
import io.ringkv.server.lock.KeyLockQueue;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.store.read.ShardReader;
import java.util.concurrent.CompletableFuture;

/** A shard that this server leads, at one moment. */
final class LedShard {
    private final ShardReplica replica;
    private final ShardReader reader;
    private final ShardMeta meta;
    private final ShardSummary summary;
    private final long now;
    private final ShardLogEntries entries;
    private final KeyLockQueue locks;

    /**
     * @param reader its state
     * @param now its shard time
     * @param locks its lock queue
     */
    LedShard(
            ShardReplica replica,
            ShardReader reader,
            ShardMeta meta,
            ShardSummary summary,
            long now,
            ShardLogEntries entries,
            KeyLockQueue locks) {
        this.replica = replica;
        this.reader = reader;
        this.meta = meta;
        this.summary = summary;
        this.now = now;
        this.entries = entries;
        this.locks = locks;
    }

    ShardReplica replica() {
        return replica;
    }

    ShardReader reader() {
        return reader;
    }

    ShardMeta meta() {
        return meta;
    }

    ShardSummary summary() {
        return summary;
    }

    long now() {
        return now;
    }

    KeyLockQueue locks() {
        return locks;
    }

    /** Proposes an operation, and returns the number in its outcome. */
    CompletableFuture<Long> propose(Opcode type, MessageLite body) {
        return replica.submit(entries.operation(meta, replica.shardTimeMillis(), type, body))
                .thenApply(outcome -> outcome.operations().get(0).number())
                .toCompletableFuture();
    }
}
