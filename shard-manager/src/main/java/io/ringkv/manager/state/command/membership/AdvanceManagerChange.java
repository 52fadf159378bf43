package io.ringkv.manager.state.command.membership;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.proto.AdvanceManagerChangeCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.message.RosterMessages;
import java.util.Objects;

/**
 * Records that the current membership change is being aborted or has ended. Has no effect on any other change.
 *
 * @param number of the change
 * @param phase any but BEGUN; FAILED only of one that was aborted
 * @param cause what went wrong; empty if nothing did
 */
public record AdvanceManagerChange(long number, ChangePhase phase, String cause) implements ClusterCommand {

    /** @throws IllegalArgumentException if it says that the change has begun */
    public AdvanceManagerChange {
        Objects.requireNonNull(phase, "phase");
        Objects.requireNonNull(cause, "cause");
        checkArgument(phase != ChangePhase.BEGUN, "a membership change is started by StartManagerChange");
    }

    @Override
    public Decision decide(ClusterState state) {
        ManagerChange change = state.managers().change();
        if (change == null || change.number() != number || !isNext(change)) {
            return Decision.nothing();
        }
        ManagerChange reached = phase == ChangePhase.UNDOING ? change.givenUp(cause) : change.because(cause);
        return Decision.of(RosterMessages.event(reached, phase));
    }

    private boolean isNext(ManagerChange change) {
        return switch (phase) {
            case BEGUN -> false;
            case UNDOING -> !change.undoing();
            case FAILED -> change.undoing();
            case DONE -> true;
        };
    }

    public static AdvanceManagerChange of(AdvanceManagerChangeCommand message) {
        return new AdvanceManagerChange(
                message.getNumber(), RosterMessages.fromMessage(message.getPhase()), message.getCause());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setAdvanceManagerChange(AdvanceManagerChangeCommand.newBuilder()
                .setNumber(number)
                .setPhase(RosterMessages.toMessage(phase))
                .setCause(cause));
    }
}
