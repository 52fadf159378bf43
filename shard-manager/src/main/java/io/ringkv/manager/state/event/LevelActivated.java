package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;

/**
 * All shards have reached a feature level.
 *
 * @param level the new level
 */
public record LevelActivated(int level) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withShards(state.shards().values().stream()
                .map(shard -> shard.withLevel(level))
                .toList());
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.levelActivated(this);
    }
}
