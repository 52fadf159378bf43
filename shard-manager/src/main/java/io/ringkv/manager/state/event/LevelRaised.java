package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;

/**
 * The cluster's feature level was raised. Not published, because the shards have yet to follow.
 *
 * @param level the new level
 */
public record LevelRaised(int level) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withLevel(level);
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.levelRaised(this);
    }
}
