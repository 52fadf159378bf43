package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;

/**
 * The replication factor changed.
 *
 * @param from number before
 * @param to number from now on
 */
public record ReplicationFactorSet(int from, int to) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withReplicationFactor(to);
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.replicationFactorSet(this);
    }
}
