package io.ringkv.manager.state.command;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.ChangeKinds;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.proto.ChangeAccessCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.rpc.AccessChange;

/**
 * Changes users, roles, or whether authentication is enabled.
 *
 * @param memberSecret becomes the cluster's if it has none yet
 * @param versionFloor the highest version that a server has; above the managers' only if they were restored from an
 *     older copy
 */
public record ChangeAccess(AccessChange change, ByteString memberSecret, long versionFloor)
        implements RequestedCommand {

    @Override
    public Decision decide(ClusterState state) {
        Need need = need();
        int level = state.isPlaced() ? Math.min(state.level(), state.activeLevel()) : state.level();
        if (!need.feature.isActive(level)) {
            return Decision.refuse(ErrorCode.OPERATION_UNSUPPORTED, need.feature.refusal(level, need.subject));
        }
        Policy before = state.access();
        try {
            return AccessChanges.apply(before, change, state.level()).equals(before) && versionFloor <= before.version()
                    ? Decision.nothing()
                    : Decision.of(ManagerEvent.newBuilder().setAccessChanged(message()));
        } catch (AccessChanges.Refused e) {
            return Decision.refuse(e.code(), String.valueOf(e.getMessage()));
        }
    }

    private record Need(String subject, Feature feature) {}

    private Need need() {
        if (change.hasConfirmKeyspace()) {
            return new Need("Confirming the owner of a keyspace", Feature.CONFIRMED_KEYSPACES);
        }
        if (ChangeKinds.concernsDeletedKeyspaces(change)) {
            return new Need("Recording deleted keyspaces", Feature.KEYSPACE_LIVES);
        }
        if (ChangeKinds.usesTicket(change)) {
            return new Need("A conditional change of users", Feature.LINEAGES);
        }
        if (change.hasSetRoot() || change.hasInstallPart()) {
            return new Need("Creating a keyspace with its root, or restoring users in parts,", Feature.MANY_TENANTS);
        }
        if (ChangeKinds.needsPortableUsers(change)) {
            return new Need("A copied user or a bcrypt hash", Feature.PORTABLE_USERS);
        }
        if (ChangeKinds.concernsTenants(change)) {
            return new Need("A user or role of a keyspace", Feature.KEYSPACE_TENANTS);
        }
        return ChangeKinds.namesKeyspace(change)
                ? new Need("Access to a keyspace", Feature.KEYSPACES)
                : new Need("A change of users or roles", Feature.USERS);
    }

    public static ChangeAccess of(ChangeAccessCommand message) {
        return new ChangeAccess(message.getChange(), message.getMemberSecret(), message.getVersionFloor());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setChangeAccess(message());
    }

    private ChangeAccessCommand.Builder message() {
        return ChangeAccessCommand.newBuilder()
                .setChange(change)
                .setMemberSecret(memberSecret)
                .setVersionFloor(versionFloor);
    }

    @Override
    public String toString() {
        return "ChangeAccess[" + AccessText.of(change) + "]";
    }
}
