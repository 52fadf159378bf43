package io.ringkv.server.frontend.read;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ServerId;
import io.ringkv.server.barrier.ReadBarrier;
import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.Refusal;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.replica.ShardReplica;
import org.jspecify.annotations.Nullable;

/**
 * An admitted read that is waiting until the replica's state may be read.
 *
 * <p>It reads the state that was open when it arrived. If the replica is reopened meanwhile, the new state may be
 * behind what was confirmed; the old state is closed in that case, and the read is rejected.
 */
final class ReadRequest implements ReadBarrier.Waiter, ReadQueue.Read {
    private final Exchange exchange;
    private final ShardReplica replica;
    private final ShardReader reader;
    private final OperationBody body;
    private final ReadExecutor reads;

    ReadRequest(Exchange exchange, ShardReplica replica, OperationBody body, ReadExecutor reads) {
        this.exchange = exchange;
        this.replica = replica;
        this.reader = replica.reader();
        this.body = body;
        this.reads = reads;
    }

    Exchange exchange() {
        return exchange;
    }

    ShardReplica replica() {
        return replica;
    }

    ShardReader reader() {
        return reader;
    }

    OperationBody body() {
        return body;
    }

    /** Serves it as a linearizable read. */
    void confirm() {
        reads.confirm(this);
    }

    @Override
    public void serve() {
        reads.run(this);
    }

    @Override
    public void refuse(ErrorCode code, @Nullable ServerId leader) {
        String sentence = leader == null
                ? "The read of shard " + replica.shard() + " cannot be confirmed on this server"
                : "Server " + leader + " leads shard " + replica.shard();
        Refusal refusal = code.family() == ErrorFamily.OVERLOADED
                ? reads.tooMany(code)
                : Refusal.of(code, sentence).withLeader(leader);
        reads.refuse(this, refusal);
    }

    @Override
    public Object shard() {
        return replica;
    }

    @Override
    public Object client() {
        return exchange.sink().client();
    }

    @Override
    public ReplyTarget replies() {
        return exchange.sink();
    }

    @Override
    public boolean isAbandoned() {
        return reads.isAbandoned(this);
    }

    @Override
    public void execute() {
        reads.runQueued(this);
    }

    @Override
    public void reject() {
        reads.rejectQueued(this);
    }
}
