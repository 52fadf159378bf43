package io.ringkv.manager.state.command;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.event.AccessChanged;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;

/**
 * Changes users, roles, or whether authentication is enabled.
 *
 * @param memberSecret becomes the cluster's if it has none yet
 * @param versionFloor the highest version that a server has; above the managers' only if they were restored from an
 *     older copy
 */
public record ChangeAccess(AccessChange change, ByteString memberSecret, long versionFloor) implements ClusterCommand {
    private static final int FROM_LEVEL = 2;

    @Override
    public Decision decide(ClusterState state) {
        boolean concernsTenants = AccessChanges.concernsTenants(change);
        int level = concernsTenants
                ? FeatureLevel.KEYSPACE_TENANTS
                : AccessChanges.namesKeyspace(change) ? FeatureLevel.KEYSPACES : FROM_LEVEL;
        if (state.level() < level || (state.isPlaced() && state.activeLevel() < level)) {
            return Decision.refuse(
                    ErrorCode.OPERATION_UNSUPPORTED,
                    (level == FROM_LEVEL
                                    ? "Users and roles"
                                    : concernsTenants ? "The users and roles of a keyspace" : "Keyspaces")
                            + " need feature level " + level,
                    "Run ringkv cluster upgrade.");
        }
        AccessRules before = state.access();
        try {
            return AccessChanges.apply(before, change).equals(before) && versionFloor <= before.getVersion()
                    ? Decision.nothing()
                    : Decision.of(new AccessChanged(change, memberSecret, versionFloor));
        } catch (AccessChanges.Refused e) {
            return Decision.refuse(e.code(), String.valueOf(e.getMessage()));
        }
    }

    @Override
    public boolean isLeadersDecision() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.changeAccess(this);
    }

    @Override
    public String toString() {
        return "ChangeAccess[" + AccessText.of(change) + "]";
    }
}
