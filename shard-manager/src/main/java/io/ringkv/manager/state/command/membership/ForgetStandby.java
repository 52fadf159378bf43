package io.ringkv.manager.state.command.membership;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.proto.ForgetStandbyCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.StandbyForgottenEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.command.RequestedCommand;
import java.util.Objects;

/**
 * Removes a standby at an operator's request, or after the removal of its node.
 *
 * @param manager who
 */
public record ForgetStandby(ManagerId manager) implements RequestedCommand {

    /** May not be null. */
    public ForgetStandby {
        Objects.requireNonNull(manager, "manager");
    }

    @Override
    public Decision decide(ClusterState state) {
        if (state.managers().standby(manager) == null) {
            return Decision.nothing();
        }
        return state.managers().isChanging(manager)
                ? Decision.refuse(
                        ErrorCode.SAFETY_REFUSED,
                        "Manager " + manager + " is about to become a member",
                        "Wait until the change has finished; see ringkv manager list.")
                : Decision.of(ManagerEvent.newBuilder()
                        .setStandbyForgotten(StandbyForgottenEvent.newBuilder().setManagerId(manager.value())));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setForgetStandby(ForgetStandbyCommand.newBuilder().setManagerId(manager.value()));
    }
}
