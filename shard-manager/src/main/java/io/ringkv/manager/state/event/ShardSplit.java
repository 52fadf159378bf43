package io.ringkv.manager.state.event;

import io.ringkv.common.id.ShardId;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.state.ClusterState;

/** A shard gave the lower half of its range to a new shard with the same voters. */
public record ShardSplit(ShardId shard, Split split) implements ClusterEvent {
    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withShards(state.requireShard(shard).halves(split));
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.split(this);
    }
}
