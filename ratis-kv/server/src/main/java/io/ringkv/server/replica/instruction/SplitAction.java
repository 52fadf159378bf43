package io.ringkv.server.replica.instruction;

import com.google.protobuf.MessageLite;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.HoldOp;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shardlog.proto.SplitBeginOp;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the beginning or the end of a split to the log of a shard that this server leads. The state machine checks
 * every condition, and the manager repeats the instruction until a report shows its effect.
 */
public final class SplitAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(SplitAction.class);
    private static final long TIMEOUT_MILLIS = 5_000;
    private static final long DRAIN_POLL_MILLIS = 10;

    private final LocalLeaderLookup leaders;
    private final ShardLogEntries entries;
    private final Executor later;

    public SplitAction(LocalLeaderLookup leaders, ShardLogEntries entries, Executor control) {
        this.leaders = leaders;
        this.entries = entries;
        this.later = CompletableFuture.delayedExecutor(DRAIN_POLL_MILLIS, TimeUnit.MILLISECONDS, control);
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        LocalLeaderLookup.Leader leader = leaders.leader(order);
        if (leader == null) {
            return SKIPPED;
        }
        leaders.accept(order);
        CompletableFuture<OperationOutcome> outcome;
        if (order.message().hasEndSplit()) {
            outcome = propose(leader, Opcode.SPLIT_END, order.message().getEndSplit());
        } else if (leader.meta().replicaEpoch() != order.epoch()
                || leader.meta().currentOperation() != order.operation()
                || leader.replica().reader().summary().control().hasSplit()) {
            return SKIPPED;
        } else {
            outcome = propose(leader, Opcode.HOLD, HoldOp.getDefaultInstance())
                    .thenCompose(hold -> hold.code() == ErrorCode.OK
                            ? begin(leader, order, hold.revision())
                            : CompletableFuture.completedFuture(hold));
        }
        return outcome.orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS).handle((applied, failure) -> {
            LOG.info(
                    "event=split-step shard={} step={} outcome=\"{}\"",
                    leader.replica().shard(),
                    order.message().getActionCase(),
                    failure == null ? applied.code() : failure);
            return failure == null && applied.code() == ErrorCode.OK;
        });
    }

    /** Waits for the prepared transactions to drain, at most until the hold has ended. */
    private CompletableFuture<OperationOutcome> begin(LocalLeaderLookup.Leader leader, Order order, long hold) {
        ShardSummary summary = leader.replica().reader().summary();
        if (!summary.transactions().parts().isEmpty()
                && summary.control().getHold() == hold
                && LocalLeaderLookup.isUnchanged(leader)) {
            return CompletableFuture.completedFuture(hold).thenComposeAsync(same -> begin(leader, order, hold), later);
        }
        SplitBeginOp begin = SplitBeginOp.newBuilder()
                .setSplit(order.message().getSplit())
                .setReplicaEpoch(order.epoch())
                .setOperation(order.operation())
                .setHold(hold)
                .build();
        return propose(leader, Opcode.SPLIT_BEGIN, begin);
    }

    private CompletableFuture<OperationOutcome> propose(
            LocalLeaderLookup.Leader leader, Opcode type, MessageLite body) {
        HostedReplica replica = leader.replica();
        return replica.submit(entries.operation(leader.meta(), replica.shardTimeMillis(), type, body))
                .thenApply(outcome -> outcome.operations().get(0))
                .toCompletableFuture();
    }
}
