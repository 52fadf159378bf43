package io.ringkv.manager.control.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.operation.OperationStatus;
import io.ringkv.manager.operation.OperationStep;
import io.ringkv.manager.operation.Requester;
import io.ringkv.manager.operation.UndoGoal;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class RetryBackoffTest {
    private static final ShardId SHARD = new ShardId(7);
    private static final ShardId OTHER = new ShardId(8);
    private static final long RETRY_AFTER = 30_000;

    private final RetryBackoff holds = new RetryBackoff(RETRY_AFTER);

    @Test
    void aFailureHoldsTheShardForAWhile() {
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED), 1_000);

        assertThat(holds.isHeld(SHARD, 30_999)).isTrue();
        assertThat(holds.isHeld(SHARD, OperationKind.REPLACE_REPLICA, 30_999)).isTrue();
        assertThat(holds.isHeld(OTHER, 30_999)).isFalse();
        assertThat(holds.isHeld(SHARD, 31_000)).isFalse();
    }

    @Test
    void aTransferThatFailedHoldsBackNoRepair() {
        holds.ended(operation(OperationKind.TRANSFER_LEADER, OperationStatus.FAILED), 1_000);

        assertThat(holds.isHeld(SHARD, 1_001)).isFalse();
        assertThat(holds.isHeld(SHARD, OperationKind.REPLACE_REPLICA, 1_001)).isFalse();
        assertThat(holds.isHeld(SHARD, OperationKind.TRANSFER_LEADER, 30_999)).isTrue();
        assertThat(holds.isHeld(SHARD, OperationKind.TRANSFER_LEADER, 31_000)).isFalse();
    }

    @Test
    void backsOffMuchLongerAfterACancellation() {
        holds.ended(operation(OperationKind.TRANSFER_LEADER, OperationStatus.CANCELLED), 0);

        holds.tick(10 * RETRY_AFTER - 1);
        assertThat(holds.isHeld(SHARD, 10 * RETRY_AFTER - 1)).isTrue();
        holds.tick(10 * RETRY_AFTER);
        assertThat(holds.isHeld(SHARD, 10 * RETRY_AFTER)).isFalse();
    }

    @Test
    void aCancelledRepairDoesNotRestartAtOnce() {
        holds.ended(operation(OperationKind.ADD_REPLICA, OperationStatus.CANCELLED), 0);

        holds.releaseIf(shard -> true);

        assertThat(holds.isHeld(SHARD, 1)).isTrue();
    }

    @Test
    void successEndsAllHolds() {
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED), 0);
        holds.ended(operation(OperationKind.TRANSFER_LEADER, OperationStatus.FAILED), 0);
        holds.ended(operation(OperationKind.ADD_REPLICA, OperationStatus.DONE), 1);

        assertThat(holds.isHeld(SHARD, OperationKind.TRANSFER_LEADER, 2)).isFalse();
    }

    /**
     * A recovery ends what is in progress; after it the shard has one replica, and each moment without another is a
     * risk.
     */
    @Test
    void whatARecoveryEndedHoldsBackNothing() {
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.CANCELLED, null), 0);

        assertThat(holds.isHeld(SHARD, 1)).isFalse();
    }

    /** It looks well and has the fewest replicas, so it would be chosen indefinitely. */
    @Test
    void aServerToWhichCopiesFailAgainAndAgainIsAvoidedForLongerEachTime() {
        ServerId target = new ServerId(2);
        Operation copying =
                operation(OperationKind.MOVE_REPLICA, OperationStatus.RUNNING, null, Operation.MAX_ATTEMPTS);
        holds.goOn(List.of(copying));
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED, null, 1), 0);
        assertThat(holds.isAvoided(target, 0)).as("not all attempts were made").isFalse();

        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED, null, Operation.MAX_ATTEMPTS), 0);
        assertThat(holds.isAvoided(target, 2 * RETRY_AFTER - 1)).isTrue();
        assertThat(holds.isAvoided(target, 2 * RETRY_AFTER)).isFalse();
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED, null, Operation.MAX_ATTEMPTS), 0);
        assertThat(holds.isAvoided(target, 4 * RETRY_AFTER - 1)).isTrue();
        assertThat(holds.isAvoided(new ServerId(3), 0)).isFalse();

        holds.ended(operation(OperationKind.ADD_REPLICA, OperationStatus.DONE), RETRY_AFTER + 1);
        assertThat(holds.isAvoided(target, RETRY_AFTER + 1)).isFalse();
    }

    /**
     * Guards against: a voter that lags keeps moves from beginning, and the only server that could take a replica is
     * avoided for it.
     */
    @Test
    void aServerIsNotBlamedForWhatNeverCameToIt() {
        holds.ended(operation(OperationKind.MOVE_REPLICA, OperationStatus.FAILED, null, Operation.MAX_ATTEMPTS), 0);

        assertThat(holds.isAvoided(new ServerId(2), 0)).isFalse();
    }

    private static Operation operation(OperationKind kind, OperationStatus status) {
        return operation(kind, status, status == OperationStatus.CANCELLED ? UndoGoal.CANCEL : null);
    }

    private static Operation operation(OperationKind kind, OperationStatus status, @Nullable UndoGoal goal) {
        return operation(kind, status, goal, 1);
    }

    private static Operation operation(
            OperationKind kind, OperationStatus status, @Nullable UndoGoal goal, int attempt) {
        boolean isTransfer = kind == OperationKind.TRANSFER_LEADER;
        @Nullable ServerId source = kind == OperationKind.MOVE_REPLICA ? new ServerId(1) : null;
        OperationOrder order = new OperationOrder(kind, SHARD, source, new ServerId(2), "a test", Requester.POLICY);
        OperationStep step = isTransfer ? OperationStep.TRANSFER : OperationStep.ADD;
        return new Operation(1, order, status, step, isTransfer ? 0 : 1, attempt, 1, goal, "");
    }
}
