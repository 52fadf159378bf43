package io.ringkv.server.replica.instruction;

import io.ringkv.common.id.ServerId;
import io.ringkv.raft.RaftDivision;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.HostedReplicas;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands the leadership of a shard that is led here to another voter.
 *
 * <p>Writes wait meanwhile, so it is not tried with one that is silent, and is given up when the other could have been elected
 * long ago.
 */
public final class TransferAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(TransferAction.class);

    private final ServerId self;
    private final HostedReplicas replicas;
    private final LocalLeaderLookup desk;
    private final InstructionFailures failures;
    private final int timeoutMillis;

    /** @param timeoutMillis after which this server goes on leading */
    public TransferAction(
            ServerId self,
            HostedReplicas replicas,
            LocalLeaderLookup desk,
            InstructionFailures failures,
            int timeoutMillis) {
        this.self = self;
        this.replicas = replicas;
        this.desk = desk;
        this.failures = failures;
        this.timeoutMillis = timeoutMillis;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        HostedReplica replica = replicas.of(order.group());
        RaftDivision division = replica == null ? null : replica.raftDivision();
        if (division == null) {
            throw new RefusedException("this server has no open replica of it");
        }
        long target = order.message().getTransferLeader().getTarget();
        if (!division.leadsAndIsReady() || target == self.value()) {
            // Done already, or somebody else leads: the reports say so.
            return LEFT;
        }
        if (!division.state().voters().contains(target)) {
            throw new RefusedException("the target is not among the voters");
        }
        if (!desk.answering(division).contains(target)) {
            throw new RefusedException("the target does not answer");
        }
        desk.accept(order);
        return division.transferLeadership(target, timeoutMillis)
                .handle((done, failure) -> settle(order, target, failure));
    }

    private boolean settle(Order order, long target, @Nullable Throwable failure) {
        int shard = order.message().getShard();
        if (failure == null) {
            LOG.info("event=leadership-transferred shard={} target={}", shard, new ServerId(target));
        } else {
            LOG.warn(
                    "event=leadership-not-transferred shard={} target={} why=\"{}\"",
                    shard,
                    new ServerId(target),
                    failure.getMessage());
            failures.note(order.group(), "TRANSFER_LEADER did not succeed: " + failure.getMessage());
        }
        return failure == null;
    }
}
