package io.ringkv.manager.state.event;

import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A member of the manager group has new addresses.
 *
 * @param member its new record
 */
public record ManagerMoved(ManagerRecord member) implements ClusterEvent {
    /** May not be null. */
    public ManagerMoved {
        Objects.requireNonNull(member, "member");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withManagers(state.managers().withMember(member));
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.managerMoved(this);
    }
}
