package io.ringkv.manager.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Guards against: a server that has just started is made leader, and the shard stalls until it has replayed its log.
 */
class SuccessorTest {
    private static final ServerId LEADER = new ServerId(2);
    private static final ServerId RESTARTED = new ServerId(3);
    private static final ServerId WELL = new ServerId(4);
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
    void aLeaderThatMustGoIsFollowedByOneThatHas() {
        OperationOrder move = new OperationOrder(
                OperationKind.MOVE_REPLICA, new ShardId(1), LEADER, new ServerId(5), "", Requester.POLICY);
        shard.replaying.add(RESTARTED.value());

        assertHandsOver(next(move, 0), WELL);

        shard.replaying.add(WELL.value());
        assertThat(next(move, 0)).isInstanceOf(OperationAction.Wait.class);
        assertThat(next(move, LONG_MILLIS)).as("if none has for long").isInstanceOf(OperationAction.Instruct.class);
    }

    private OperationAction next(OperationOrder order, long elapsedMillis) {
        return OperationDriver.next(
                StepTransitions.begin(1, order, COMMITTED),
                COMMITTED,
                shard.observe(),
                elapsedMillis,
                false,
                DriverLimits.DEFAULTS);
    }

    private static void assertHandsOver(OperationAction act, ServerId successor) {
        assertThat(act)
                .isInstanceOfSatisfying(
                        OperationAction.Instruct.class,
                        told -> assertThat(told.instruction())
                                .isEqualTo(new ReplicaInstruction.TransferLeader(successor)));
    }
}
