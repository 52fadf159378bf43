package io.ringkv.manager.state.event;

import io.ringkv.auth.rules.AccessChanges;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.command.ChangeAccess;
import io.ringkv.rpc.AccessRules;

/** The access rules were changed by this command. */
public record AccessChanged(ChangeAccess command) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        AccessRules before = state.access();
        return state.withAccess(AccessChanges.apply(before, command.change()).toBuilder()
                .setVersion(Math.max(before.getVersion(), command.versionFloor()) + 1)
                .setMemberSecret(before.getMemberSecret().isEmpty() ? command.memberSecret() : before.getMemberSecret())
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
}
