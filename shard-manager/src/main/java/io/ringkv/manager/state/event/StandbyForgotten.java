package io.ringkv.manager.state.event;

import io.ringkv.common.id.ManagerId;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A standby was removed, and cannot return under the same id.
 *
 * @param manager who
 */
public record StandbyForgotten(ManagerId manager) implements ClusterEvent {

    /** May not be null. */
    public StandbyForgotten {
        Objects.requireNonNull(manager, "manager");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withManagers(state.managers().withoutStandby(manager));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.standbyForgotten(this);
    }
}
