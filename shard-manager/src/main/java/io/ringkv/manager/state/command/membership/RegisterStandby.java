package io.ringkv.manager.state.command.membership;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.membership.roster.ManagerRoster;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.RegisterStandbyCommand;
import io.ringkv.manager.proto.StandbyRegisteredEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ServerAddresses;
import io.ringkv.manager.state.command.RequestedCommand;
import java.util.Objects;

/**
 * Registers a manager as a standby or, if it is a member, its new addresses. Idempotent.
 *
 * @param manager who
 * @param wantedLabel its display name; if it is taken, a number is added; empty for the next free one
 * @param addresses where others reach it; none for HTTP
 */
public record RegisterStandby(ManagerId manager, String wantedLabel, ServerAddresses addresses)
        implements RequestedCommand {

    private static final String LABEL_PREFIX = "m";

    /** None may be null. */
    public RegisterStandby {
        Objects.requireNonNull(manager, "manager");
        Objects.requireNonNull(wantedLabel, "wantedLabel");
        Objects.requireNonNull(addresses, "addresses");
    }

    /** The registration of a standby, from the log or from a request. Throws if its id or an address is missing. */
    public static RegisterStandby of(io.ringkv.rpc.ManagerRecord manager) {
        return new RegisterStandby(
                IdMessages.managerId(manager.getManagerId()),
                manager.getLabel(),
                new ServerAddresses(
                        manager.getClientAddress(), manager.getPeerAddress(), manager.getRaftAddress(), ""));
    }

    @Override
    public Decision decide(ClusterState state) {
        if (!state.exists()) {
            return Decision.refuse(ErrorCode.NOT_BOOTSTRAPPED, "The cluster does not exist yet");
        }
        ManagerRoster roster = state.managers();
        if (roster.dismissed().contains(manager)) {
            return Decision.refuse(ErrorCode.MANAGER_REMOVED, "Manager " + manager + " was removed from the cluster");
        }
        ManagerRecord member = roster.member(manager);
        if (member != null && Feature.ADDRESS_CHANGES.isActive(state.level())) {
            ManagerRecord moved =
                    new ManagerRecord(manager, member.label(), addresses.client(), addresses.peer(), addresses.raft());
            return moved.equals(member)
                    ? Decision.nothing()
                    : Decision.of(ManagerEvent.newBuilder().setManagerMoved(ShardMapMessages.toMessage(moved)));
        }
        if (member != null || roster.isChanging(manager)) {
            return Decision.nothing();
        }
        ManagerRecord known = roster.standby(manager);
        if (known == null && roster.standbys().size() >= ManagerRoster.STANDBYS_MAX) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    roster.standbys().size() + " managers are already standbys (limit: " + ManagerRoster.STANDBYS_MAX
                            + ")",
                    "Remove one that is not needed: ringkv manager remove ID.");
        }
        ManagerRecord record = new ManagerRecord(
                manager,
                known == null ? freeLabel(roster) : known.label(),
                addresses.client(),
                addresses.peer(),
                addresses.raft());
        return record.equals(known)
                ? Decision.nothing()
                : Decision.of(ManagerEvent.newBuilder()
                        .setStandbyRegistered(
                                StandbyRegisteredEvent.newBuilder().setManager(ShardMapMessages.toMessage(record))));
    }

    private String freeLabel(ManagerRoster roster) {
        if (!wantedLabel.isEmpty() && !roster.isLabelTaken(wantedLabel, manager)) {
            return wantedLabel;
        }
        String prefix = wantedLabel.isEmpty() ? LABEL_PREFIX : wantedLabel + "-";
        int number = wantedLabel.isEmpty() ? 1 : 2;
        while (roster.isLabelTaken(prefix + number, manager)) {
            number++;
        }
        return prefix + number;
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setRegisterStandby(RegisterStandbyCommand.newBuilder()
                .setManager(io.ringkv.rpc.ManagerRecord.newBuilder()
                        .setManagerId(manager.value())
                        .setLabel(wantedLabel)
                        .setClientAddress(addresses.client())
                        .setPeerAddress(addresses.peer())
                        .setRaftAddress(addresses.raft())));
    }
}
