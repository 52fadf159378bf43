package io.ringkv.manager.state.command.operation;

import io.ringkv.manager.operation.StepTransitions;
import io.ringkv.manager.operation.UndoGoal;
import io.ringkv.manager.proto.CancelOperationCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.OperationEvents;
import io.ringkv.manager.state.command.RequestedCommand;

/**
 * Cancels an operation at an operator's request. It still ends as DONE if it turns out to have taken effect already.
 *
 * @param number of the operation
 */
public record CancelOperation(long number) implements RequestedCommand {

    @Override
    public Decision decide(ClusterState state) {
        return OperationEvents.decide(
                state,
                number,
                null,
                null,
                "can no longer be cancelled",
                (operation, committed) ->
                        StepTransitions.undo(operation, committed, UndoGoal.CANCEL, "Cancelled by an operator.", 0));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setCancelOperation(CancelOperationCommand.newBuilder().setNumber(number));
    }
}
