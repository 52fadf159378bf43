package io.ringkv.manager.state.command.membership;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.StartManagerChangeCommand;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.message.RosterMessages;
import java.util.Objects;

/**
 * Starts adding or removing one member of the manager group. Once this is applied, no other membership change starts
 * until this one has ended.
 *
 * @param manager who
 * @param addition a standby becomes a member; else a member goes
 * @param isOperators an operator wants it
 * @param reason why, as human-readable text
 */
public record StartManagerChange(ManagerId manager, boolean addition, boolean isOperators, String reason)
        implements ClusterCommand {

    /** None may be null. */
    public StartManagerChange {
        Objects.requireNonNull(manager, "manager");
        Objects.requireNonNull(reason, "reason");
    }

    @Override
    public Decision decide(ClusterState state) {
        ManagerRoster roster = state.managers();
        ManagerChange present = roster.change();
        if (present != null) {
            boolean isSame = present.manager().id().equals(manager) && present.addition() == addition;
            return isSame
                    ? Decision.nothing()
                    : Decision.refuse(
                            ErrorCode.SAFETY_REFUSED,
                            "Another change of the manager group is in progress: " + present.text(),
                            "Wait until it has finished; see ringkv manager list.");
        }
        return addition ? add(roster) : remove(roster);
    }

    private Decision add(ManagerRoster roster) {
        if (roster.member(manager) != null) {
            return Decision.nothing();
        }
        ManagerRecord standby = roster.standby(manager);
        if (standby == null) {
            return Decision.refuse(ErrorCode.MANAGER_NOT_FOUND, "Manager " + manager + " is not a standby");
        }
        if (roster.members().size() >= ManagerRoster.MEMBERS_MAX) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "The manager group has " + roster.members().size() + " members (limit: " + ManagerRoster.MEMBERS_MAX
                            + ")",
                    "Remove one first: ringkv manager remove ID.");
        }
        return begin(roster, standby);
    }

    private Decision remove(ManagerRoster roster) {
        ManagerRecord member = roster.member(manager);
        if (member == null) {
            return Decision.nothing();
        }
        if (roster.members().size() == 1) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Manager " + member.label() + " is the last member: the cluster would have no manager",
                    "Add another one first: ringkv manager add ADDRESS.");
        }
        return begin(roster, member);
    }

    private Decision begin(ManagerRoster roster, ManagerRecord record) {
        ManagerChange change = ManagerChange.begin(roster.changes() + 1, addition, record, isOperators, reason);
        return Decision.of(RosterMessages.event(change, ChangePhase.BEGUN));
    }

    public static StartManagerChange of(StartManagerChangeCommand message) {
        return new StartManagerChange(
                IdMessages.managerId(message.getManagerId()),
                message.getAddition(),
                message.getByOperator(),
                message.getReason());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setStartManagerChange(StartManagerChangeCommand.newBuilder()
                .setManagerId(manager.value())
                .setAddition(addition)
                .setByOperator(isOperators)
                .setReason(reason));
    }
}
