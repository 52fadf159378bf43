package io.ringkv.manager.state.command.operation;

import io.ringkv.manager.operation.StepTransitions;
import io.ringkv.manager.operation.VoterConfiguration;
import io.ringkv.manager.proto.AdvanceOperationCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.OperationEvents;
import io.ringkv.manager.state.message.OperationMessages;
import org.jspecify.annotations.Nullable;

/**
 * Advances an operation whose current step is complete according to reports.
 *
 * @param number of the operation
 * @param changes as the operation was when the leader decided; if it has gone on since, the command is void
 * @param facts committed configuration that a ready leader reports; null where the step needs none
 */
public record AdvanceOperation(
        long number, long changes, @Nullable VoterConfiguration facts) implements ClusterCommand {

    @Override
    public Decision decide(ClusterState state) {
        return OperationEvents.decide(
                state,
                number,
                changes,
                facts,
                "cannot advance with voters " + (facts == null ? "unknown" : facts.voters()),
                (operation, committed) -> StepTransitions.advance(operation, committed, facts));
    }

    public static AdvanceOperation of(AdvanceOperationCommand message) {
        return new AdvanceOperation(
                message.getNumber(),
                message.getChanges(),
                message.hasFacts() ? OperationMessages.fromMessage(message.getFacts()) : null);
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        AdvanceOperationCommand.Builder message =
                AdvanceOperationCommand.newBuilder().setNumber(number).setChanges(changes);
        return entry.setAdvanceOperation(
                facts == null ? message : message.setFacts(OperationMessages.toMessage(facts)));
    }
}
