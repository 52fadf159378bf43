package io.ringkv.shard;

import com.google.protobuf.MessageLite;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.Reply;
import io.ringkv.shardlog.proto.ExpireKeysOp;
import io.ringkv.store.query.ExpiryQueries;
import io.ringkv.store.query.KeyspaceQueries;
import io.ringkv.store.query.QueryResult;

/** The real state machine and queries of a shard, in memory and without Raft. */
public final class SimulatedShard {
    private final Level2Shard shard;
    private long shardMillis;

    public SimulatedShard(TokenRange range, int level) {
        shard = new Level2Shard(range);
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(level));
    }

    /** Applies an operation, and then what is due, as the leader would soon propose it. */
    public Reply apply(Opcode type, MessageLite operation, long wallMillis) {
        shard.fixture.wallTimeMillis = wallMillis;
        OperationOutcome outcome = shard.at(shardMillis).send(type, operation);
        pass(2);
        return Reply.newBuilder()
                .setCode(outcome.code().number())
                .setNumber(outcome.number())
                .build();
    }

    public void pass(long millis) {
        shardMillis += millis;
        var due = ExpiryQueries.deadlines(shard, 0, shardMillis).due();
        if (!due.isEmpty()) {
            shard.at(shardMillis)
                    .send(
                            Opcode.EXPIRE_KEYS,
                            ExpireKeysOp.newBuilder().addAllKeys(due).build());
            pass(2);
        }
    }

    public Reply read(KeyspaceReadOp operation) {
        QueryResult result = KeyspaceQueries.read(shard, operation, shardMillis);
        Reply.Builder reply = Reply.newBuilder().setCode(result.code().number()).setMessage(result.sentence());
        return (result.body() == null ? reply : reply.setBody(result.body().toByteString())).build();
    }
}
