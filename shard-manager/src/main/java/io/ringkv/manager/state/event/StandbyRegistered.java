package io.ringkv.manager.state.event;

import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A standby registered or updated its registration, replacing any other standby at the same address.
 *
 * @param standby who
 */
public record StandbyRegistered(ManagerRecord standby) implements ClusterEvent {

    /** May not be null. */
    public StandbyRegistered {
        Objects.requireNonNull(standby, "standby");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withManagers(state.managers().withStandby(standby));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.standbyRegistered(this);
    }
}
