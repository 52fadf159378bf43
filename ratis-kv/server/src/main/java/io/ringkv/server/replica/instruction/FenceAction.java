package io.ringkv.server.replica.instruction;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.server.replica.ShardLogEntries;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.store.engine.EntryOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits a fence to the log of a shard that this server leads. From then on, every replica accepts only voter changes
 * that carry the fence's replica epoch and operation.
 */
public final class FenceAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(FenceAction.class);
    /** After this timeout the entry's outcome is left unknown; the next report or instruction resolves it. */
    private static final long TIMEOUT_MILLIS = 5_000;

    private final LocalLeaderLookup leaders;
    private final ShardLogEntries entries;

    public FenceAction(LocalLeaderLookup leaders, ShardLogEntries entries) {
        this.leaders = leaders;
        this.entries = entries;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        LocalLeaderLookup.Leader leader = leaders.leader(order);
        Verdict verdict = VoterRules.fence(LocalLeaderLookup.situationOf(leader), order.epoch(), order.operation());
        if (!verdict.shouldExecute() || leader == null) {
            return verdict.kind() == Verdict.Kind.DONE ? EXECUTED : SKIPPED;
        }
        leaders.accept(order);
        HostedReplica replica = leader.replica();
        replica.proposesFence(order.epoch());
        byte[] entry = entries.fence(leader.meta(), replica.shardTimeMillis(), order.epoch(), order.operation());
        return replica.submit(entry)
                .toCompletableFuture()
                .orTimeout(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .handle((outcome, failure) -> settle(order, outcome, failure));
    }

    private static boolean settle(Order order, @Nullable EntryOutcome outcome, @Nullable Throwable failure) {
        if (failure != null || outcome == null) {
            // The manager repeats the instruction to the next leader.
            LOG.info(
                    "event=fence-outcome-unknown shard={} epoch={} why=\"{}\"",
                    order.message().getShard(),
                    order.epoch(),
                    String.valueOf(failure));
            return false;
        }
        OperationOutcome fence = outcome.operations().get(0);
        LOG.info(
                "event=shard-fenced shard={} epoch={} operation={} code={}",
                order.message().getShard(),
                order.epoch(),
                order.operation(),
                fence.code());
        return fence.code() == ErrorCode.OK;
    }
}
