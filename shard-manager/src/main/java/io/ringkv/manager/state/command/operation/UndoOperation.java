package io.ringkv.manager.state.command.operation;

import io.ringkv.manager.operation.StepTransitions;
import io.ringkv.manager.operation.UndoGoal;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.UndoOperationCommand;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.OperationEvents;
import io.ringkv.manager.state.message.OperationMessages;
import io.ringkv.manager.state.message.UnreadableLogException;
import java.util.Objects;

/**
 * Starts undoing an operation that cannot make progress, or gives its undo a higher fence.
 *
 * @param number of the operation
 * @param changes as the operation was when the leader decided; if it has gone on since, the command is void
 * @param goal what then; RETRY comes to FAIL after the last attempt
 * @param cause why, as human-readable text
 * @param epochSeen highest replica epoch that reports show; the next fence is above it
 */
public record UndoOperation(long number, long changes, UndoGoal goal, String cause, long epochSeen)
        implements ClusterCommand {

    /** Goal and cause may not be null. */
    public UndoOperation {
        Objects.requireNonNull(goal, "goal");
        Objects.requireNonNull(cause, "cause");
    }

    @Override
    public Decision decide(ClusterState state) {
        return OperationEvents.decide(
                state,
                number,
                changes,
                null,
                "has nothing to undo",
                (operation, committed) -> StepTransitions.undo(operation, committed, goal, cause, epochSeen));
    }

    public static UndoOperation of(UndoOperationCommand message) {
        UndoGoal goal = OperationMessages.goal(message.getGoal());
        if (goal == null) {
            throw new UnreadableLogException("an undo command has no goal");
        }
        return new UndoOperation(
                message.getNumber(), message.getChanges(), goal, message.getCause(), message.getEpochSeen());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setUndoOperation(UndoOperationCommand.newBuilder()
                .setNumber(number)
                .setChanges(changes)
                .setGoal(OperationMessages.goalMessage(goal))
                .setCause(cause)
                .setEpochSeen(epochSeen));
    }
}
