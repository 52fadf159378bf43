package io.ringkv.manager.state.command;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.auth.rules.ChangeKinds;
import io.ringkv.auth.rules.Policy;
import io.ringkv.common.FeatureLevel;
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
        Feature needed = feature();
        if (state.level() < needed.level || (state.isPlaced() && state.activeLevel() < needed.level)) {
            return Decision.refuse(
                    ErrorCode.OPERATION_UNSUPPORTED,
                    needed.name + " need feature level " + needed.level,
                    "Run ringkv cluster upgrade.");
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

    private record Feature(String name, int level) {}

    private Feature feature() {
        if (ChangeKinds.concernsDeletedKeyspaces(change)) {
            return new Feature("The records of deleted keyspaces", FeatureLevel.KEYSPACE_LIVES);
        }
        if (ChangeKinds.usesTicket(change)) {
            return new Feature("Conditional changes of users", FeatureLevel.LINEAGES);
        }
        if (change.hasSetRoot() || change.hasInstallPart()) {
            return new Feature(
                    "Keyspaces that are created with their root, and users that are restored in parts,",
                    FeatureLevel.MANY_TENANTS);
        }
        if (ChangeKinds.needsPortableUsers(change)) {
            return new Feature("Copied users and bcrypt hashes", FeatureLevel.PORTABLE_USERS);
        }
        if (ChangeKinds.concernsTenants(change)) {
            return new Feature("The users and roles of a keyspace", FeatureLevel.KEYSPACE_TENANTS);
        }
        return ChangeKinds.namesKeyspace(change)
                ? new Feature("Keyspaces", FeatureLevel.KEYSPACES)
                : new Feature("Users and roles", FeatureLevel.USERS);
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
