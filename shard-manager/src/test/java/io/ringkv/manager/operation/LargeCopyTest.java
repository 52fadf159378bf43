package io.ringkv.manager.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.state.Clusters;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.command.operation.AdvanceOperation;
import io.ringkv.manager.state.command.operation.UndoOperation;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Guards against: a shard of 20 GiB is copied repeatedly, and never to the end. */
class LargeCopyTest {
    private static final ShardId SHARD = new ShardId(1);
    private static final long HOUR_MILLIS = 3_600_000;

    private final Clusters.Log log = new Clusters.Log().placed(Clusters.bootstrapRecord(5, 1, 3));
    private final ScriptedShard shard = new ScriptedShard(List.of(2L, 3L, 4L));

    @Test
    void givesALargeShardTheTimeItsCopyTakes() {
        assertThat(DriverLimits.DEFAULTS.addMillis(0)).isEqualTo(600_000);
        assertThat(DriverLimits.DEFAULTS.addMillis(4L << 20)).isEqualTo(601_024);
        assertThat(DriverLimits.DEFAULTS.addMillis(20L << 30)).isEqualTo(600_000 + 5_242_880);
    }

    @Test
    void continuesItWhileThereIsNoLeader() {
        untilCopying();
        assertThat(operation().step()).isEqualTo(OperationStep.ADD);
        assertThat(next(HOUR_MILLIS)).isInstanceOf(OperationAction.Wait.class);

        shard.dead.add(shard.leader);
        assertThat(next(HOUR_MILLIS)).isInstanceOf(OperationAction.Wait.class);
        shard.dead.clear();
        assertThat(next(10 * HOUR_MILLIS)).isInstanceOf(OperationAction.Undo.class);
    }

    @Test
    void doesNotWaitForACopyThatIsLost() {
        untilCopying();

        shard.lose(5);

        assertThat(next(0)).isInstanceOfSatisfying(OperationAction.Undo.class, undo -> {
            assertThat(undo.goal()).isEqualTo(UndoGoal.RETRY);
            assertThat(undo.cause()).isEqualTo("The replica at s5 was lost before it became a voter.");
        });
    }

    /** Guards against: after a power cut, the move waits for three timeouts, and the lost voter stays for as long. */
    @Test
    void aMoveFailsAtOnceAndKeepsItsSourceIfTheCopyIsLostAsAVoter() {
        log.apply(Clusters.start(OperationKind.MOVE_REPLICA, 1, 4, 5));
        while (operation().step() != OperationStep.FENCE_REMOVE) {
            carryOut(next(0));
            shard.goOn();
        }

        shard.lose(5);

        failsAtOnceForTheLossOf(5);
        assertThat(shard.voters).containsExactly(2L, 3L, 4L, 5L);
    }

    @Test
    void aTransferOfLeadershipFailsAtOnceIfItsTargetIsLost() {
        log.apply(Clusters.start(OperationKind.TRANSFER_LEADER, 1, 0, 3));

        shard.lose(3);

        failsAtOnceForTheLossOf(3);
    }

    private void failsAtOnceForTheLossOf(long server) {
        String cause = "The replica at s" + server + ", the target, was lost.";
        assertThat(next(0)).isEqualTo(new OperationAction.Undo(UndoGoal.FAIL, cause, shard.fenceEpoch));
        log.apply(new UndoOperation(operation().number(), operation().changes(), UndoGoal.FAIL, cause, 0));
        for (int i = 0; i < 10 && log.state().operations().of(SHARD) != null; i++) {
            carryOut(next(0));
        }
        assertThat(log.state().operations().of(SHARD)).isNull();
    }

    /** Guards against: each attempt to copy to a server whose Raft port is blocked costs the shard its leader. */
    @Test
    void leavesItToRaftToGiveUpATargetThatDoesNotAnswer() {
        untilCopying();
        log.apply(new UndoOperation(operation().number(), operation().changes(), UndoGoal.RETRY, "late", 0));
        while (operation().step() != OperationStep.UNDO_SETTLE) {
            carryOut(next(0));
        }
        shard.isStagedSilent = true;

        assertThat(next(0)).isInstanceOf(OperationAction.Wait.class);
        assertThat(next(DriverLimits.DEFAULTS.stepMillis()))
                .isInstanceOfSatisfying(
                        OperationAction.Instruct.class,
                        act -> assertThat(act.instruction()).isInstanceOf(ReplicaInstruction.EndStaging.class));
    }

    private void untilCopying() {
        shard.isSlow = true;
        shard.dataBytes = 100L << 30;
        log.apply(Clusters.start(OperationKind.ADD_REPLICA, 1, 0, 5));
        while (shard.staged == 0) {
            carryOut(next(0));
        }
    }

    private void carryOut(OperationAction act) {
        if (act instanceof OperationAction.Advance advance) {
            log.apply(new AdvanceOperation(operation().number(), operation().changes(), advance.facts()));
        } else if (act instanceof OperationAction.Instruct instruct) {
            shard.obey(operation(), instruct);
        }
    }

    private OperationAction next(long elapsedMillis) {
        ManagedShard known = Objects.requireNonNull(log.state().shards().get(SHARD));
        CommittedShardState committed =
                new CommittedShardState(known.record().voters(), known.reservedEpoch(), Set.of());
        return OperationDriver.next(
                operation(), committed, shard.observe(), elapsedMillis, false, DriverLimits.DEFAULTS);
    }

    private Operation operation() {
        return Objects.requireNonNull(log.state().operations().of(SHARD));
    }
}
