package io.ringkv.manager.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Guards against: a server that has just started is made leader, and the shard stalls until it has replayed its log. Or
 * a slow server leads a shard for as long as one of its replicas is being moved.
 */
class SuccessorTest {
    private static final ServerId LEADER = new ServerId(2);
    private static final ServerId RESTARTED = new ServerId(3);
    private static final ServerId WELL = new ServerId(4);
    private static final ServerId TARGET = new ServerId(5);
    private static final long LONG_MILLIS = DriverLimits.DEFAULTS.stepMillis() - 1;
    private static final CommittedShardState COMMITTED =
            new CommittedShardState(List.of(LEADER, RESTARTED, WELL), 1, Set.of());

    private final ScriptedShard shard = new ScriptedShard(List.of(2L, 3L, 4L));

    @Test
    void aTransferWaitsUntilItsTargetHasAppliedItsLog() {
        OperationOrder transfer = new OperationOrder(
                OperationKind.TRANSFER_LEADER, new ShardId(1), null, RESTARTED, "", Requester.POLICY);
        shard.replaying.add(RESTARTED.value());

        assertThat(next(transfer, LONG_MILLIS)).isInstanceOf(OperationAction.Wait.class);

        shard.replaying.clear();
        assertHandsOver(next(transfer, 0), RESTARTED);
    }

    @Test
    void aPlannedTransferDoesNotWaitForATargetThatHasStopped() {
        shard.cutOff.add(RESTARTED.value());
        ShardId id = new ShardId(1);

        assertThat(next(
                        new OperationOrder(OperationKind.TRANSFER_LEADER, id, null, RESTARTED, "", Requester.POLICY),
                        0))
                .isInstanceOfSatisfying(
                        OperationAction.Undo.class,
                        undo -> assertThat(undo.goal()).isEqualTo(UndoGoal.FAIL));
    }

    @Test
    void aLeaderThatMustGoIsFollowedByOneThatHas() {
        OperationOrder move = order(OperationKind.MOVE_REPLICA, LEADER);
        shard.replaying.add(RESTARTED.value());

        assertHandsOver(next(move, 0), WELL);

        shard.replaying.add(WELL.value());
        assertThat(next(move, 0)).isInstanceOf(OperationAction.Wait.class);
        assertThat(next(move, LONG_MILLIS)).as("if none has for long").isInstanceOf(OperationAction.Instruct.class);
    }

    @Test
    void aMoveFirstTakesTheLeadershipFromASlowServerIfAVoterThatStaysIsFaster() {
        OperationOrder move = order(OperationKind.MOVE_REPLICA, RESTARTED);
        assertThat(next(move, 0)).isInstanceOf(OperationAction.Advance.class);

        shard.handicaps.put(LEADER, Set.of(LeaderHandicap.SLOW_DISK));
        assertHandsOver(next(move, 0), WELL);

        shard.handicaps.put(WELL, Set.of(LeaderHandicap.SLOW_DISK));
        assertThat(next(move, 0)).isInstanceOf(OperationAction.Advance.class);
    }

    @Test
    void aLeaderThatMustGoIsFollowedByASlowOneOnlyIfAllAreSlow() {
        OperationOrder move = order(OperationKind.MOVE_REPLICA, LEADER);
        shard.handicaps.put(RESTARTED, Set.of(LeaderHandicap.SLOW_DISK));
        assertHandsOver(next(move, 0), WELL);

        shard.handicaps.put(WELL, Set.of(LeaderHandicap.SLOW_DISK));
        assertHandsOver(next(move, 0), RESTARTED);
    }

    @Test
    void aMoveAbandonsItsCopyWhenTheLeaderBecomesSlowExceptInItsLastAttempt() {
        OperationOrder move = order(OperationKind.MOVE_REPLICA, RESTARTED);
        shard.staged = TARGET.value();
        assertThat(next(copying(move, 1), 0)).isInstanceOf(OperationAction.Wait.class);

        shard.handicaps.put(LEADER, Set.of(LeaderHandicap.SLOW_DISK));
        assertThat(next(copying(move, 1), 0))
                .isEqualTo(new OperationAction.Undo(UndoGoal.RETRY, "Server s2, the leader, delays all writes.", 1));
        assertThat(next(copying(move, Operation.MAX_ATTEMPTS), 0)).isInstanceOf(OperationAction.Wait.class);
    }

    @Test
    void aMovePrefersTheSuccessorThatThePlannerWouldChoose() {
        shard.handicaps.put(RESTARTED, Set.of(LeaderHandicap.OTHER_ZONE));

        assertHandsOver(next(order(OperationKind.MOVE_REPLICA, LEADER), 0), WELL);
    }

    @Test
    void aRepairKeepsItsCopyUnderASlowLeader() {
        shard.staged = TARGET.value();
        shard.handicaps.put(LEADER, Set.of(LeaderHandicap.SLOW_DISK));

        assertThat(next(copying(order(OperationKind.REPLACE_REPLICA, new ServerId(6)), 1), 0))
                .isInstanceOf(OperationAction.Wait.class);
    }

    private static OperationOrder order(OperationKind kind, ServerId source) {
        return new OperationOrder(kind, new ShardId(1), source, TARGET, "", Requester.POLICY);
    }

    private static Operation copying(OperationOrder order, int attempt) {
        return new Operation(1, order, OperationStatus.RUNNING, OperationStep.ADD, 2, attempt, 0, null, "");
    }

    private OperationAction next(OperationOrder order, long elapsedMillis) {
        return next(StepTransitions.begin(1, order, COMMITTED), elapsedMillis);
    }

    private OperationAction next(Operation operation, long elapsedMillis) {
        return OperationDriver.next(operation, COMMITTED, shard.observe(), elapsedMillis, false, DriverLimits.DEFAULTS);
    }

    private static void assertHandsOver(OperationAction act, ServerId successor) {
        assertThat(act)
                .isInstanceOfSatisfying(
                        OperationAction.Instruct.class,
                        told -> assertThat(told.instruction())
                                .isEqualTo(new ReplicaInstruction.TransferLeader(successor)));
    }
}
