package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;
import java.util.List;

/** The zones in which leaders are preferred changed. */
public record LeaderZonesSet(List<String> zones) implements ClusterEvent {

    public LeaderZonesSet {
        zones = List.copyOf(zones);
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withOperations(state.operations().withLeaderZones(zones));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.leaderZonesSet(this);
    }
}
