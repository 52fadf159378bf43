package io.ringkv.manager.state.event;

import com.google.protobuf.ByteString;
import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.auth.rules.AccessText;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.rpc.AccessChange;
import io.ringkv.rpc.AccessRules;

/** The access rules were changed. The components are those of the command. */
public record AccessChanged(AccessChange change, ByteString memberSecret, long versionFloor) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        AccessRules before = state.access();
        return state.withAccess(AccessChanges.apply(before, change).toBuilder()
                .setVersion(Math.max(before.getVersion(), versionFloor) + 1)
                .setMemberSecret(before.getMemberSecret().isEmpty() ? memberSecret : before.getMemberSecret())
                .build());
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.accessChanged(this);
    }

    /** Leaves out the secrets. */
    @Override
    public String toString() {
        return "AccessChanged[" + AccessText.of(change) + "]";
    }
}
