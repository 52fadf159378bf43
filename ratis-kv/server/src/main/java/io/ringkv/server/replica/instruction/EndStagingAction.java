package io.ringkv.server.replica.instruction;

import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Aborts the catch-up of a server that was to become a voter. The leader steps down without naming a successor, and the
 * next leader knows nothing of the staged change. Ratis would reject a leadership transfer while a change is staged
 * (Ratis: {@code RaftServerImpl#transferLeadershipAsync}).
 */
public final class EndStagingAction implements InstructionAction {
    private static final Logger LOG = LoggerFactory.getLogger(EndStagingAction.class);
    private static final long STEP_DOWN_TIMEOUT_MILLIS = 2_000;

    private final LocalLeaderLookup leaders;

    public EndStagingAction(LocalLeaderLookup leaders) {
        this.leaders = leaders;
    }

    @Override
    public CompletableFuture<Boolean> act(Order order) throws RefusedException {
        LocalLeaderLookup.Leader leader = leaders.leader(order);
        Verdict verdict =
                VoterRules.endStaging(LocalLeaderLookup.situationOf(leader), order.epoch(), order.operation());
        if (!verdict.shouldExecute() || leader == null) {
            return verdict.kind() == Verdict.Kind.DONE ? EXECUTED : SKIPPED;
        }
        leaders.accept(order);
        LOG.info("event=staging-ended shard={} operation={}", leader.replica().shard(), order.operation());
        return leader.division().stepDown(STEP_DOWN_TIMEOUT_MILLIS).handle((done, failure) -> failure == null);
    }
}
