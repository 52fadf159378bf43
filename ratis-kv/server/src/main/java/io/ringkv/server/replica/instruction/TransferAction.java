package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.ServerId;
import io.ringkv.jvm.Warmth;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Transfers the leadership of a shard from this server to another voter.
 *
 * <p>Writes wait during a transfer, so it is not attempted with an unresponsive target, and it is aborted once the
 * target has had ample time to be elected. It is postponed while this server is overloaded in its first two minutes,
 * because it would then time out and leave the shard without a leader for seconds. Later it goes ahead, so that a
 * server that stays overloaded can give up its leaderships.
 */
public final class TransferAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(TransferAction.class);

    private final ServerId self;
    private final HostedReplicas replicas;
    private final LocalLeaderLookup leaders;
    private final InstructionFailures failures;
    private final int timeoutMillis;

    /** @param timeoutMillis after this time the transfer is aborted and this server remains leader */
    public TransferAction(
            ServerId self,
            HostedReplicas replicas,
            LocalLeaderLookup leaders,
            InstructionFailures failures,
            int timeoutMillis) {
        this.self = self;
        this.replicas = replicas;
        this.leaders = leaders;
        this.failures = failures;
        this.timeoutMillis = timeoutMillis;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        HostedReplica replica = replicas.of(order.group());
        RaftDivision division = replica == null ? null : replica.raftDivision();
        if (division == null) {
            throw new RefusedException("this server has no open replica of the group");
        }
        long term = division.runningTerm();
        long target = order.message().getTransferLeader().getTarget();
        if (!division.leadsAndIsReady() || target == self.value()) {
            // Already done, or another server leads; the reports will show that.
            return SKIPPED;
        }
        if (!division.state().voters().contains(target)) {
            throw new RefusedException("the target is not among the voters");
        }
        if (!leaders.answering(division).contains(target)) {
            throw new RefusedException("the target is not responding");
        }
        if (division.lagMillis() > timeoutMillis / 4 && Warmth.isWarmingUp()) {
            LOG.info(
                    "event=leadership-transfer-postponed shard={} target={} why=\"this server has just started and is overloaded\"",
                    order.message().getShard(),
                    new ServerId(target));
            return SKIPPED;
        }
        leaders.accept(order);
        return division.transferLeadership(target, timeoutMillis)
                .handle((done, failure) -> settle(order, target, term, failure));
    }

    private boolean settle(Order order, long target, long term, @Nullable Throwable failure) {
        int shard = order.message().getShard();
        if (failure == null) {
            LOG.info("event=leadership-transferred shard={} target={}", shard, new ServerId(target));
        } else {
            LOG.warn(
                    "event=leadership-not-transferred shard={} target={} why=\"{}\"",
                    shard,
                    new ServerId(target),
                    failure.getMessage());
            // The target may still win its election after the timeout.
            failures.noteForTerm(order.group(), "TRANSFER_LEADER did not succeed: " + failure.getMessage(), term);
        }
        return failure == null;
    }
}
