package io.ringkv.manager.state.command.operation;

import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.OperationsPausedEvent;
import io.ringkv.manager.proto.PauseOperationsCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.command.RequestedCommand;

/**
 * Pauses or resumes all operations. Running operations finish the voter change that they have begun.
 *
 * @param paused whether they shall wait
 */
public record PauseOperations(boolean paused) implements RequestedCommand {

    @Override
    public Decision decide(ClusterState state) {
        return state.operations().paused() == paused
                ? Decision.nothing()
                : Decision.of(ManagerEvent.newBuilder()
                        .setOperationsPaused(OperationsPausedEvent.newBuilder().setPaused(paused)));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setPauseOperations(PauseOperationsCommand.newBuilder().setPaused(paused));
    }
}
