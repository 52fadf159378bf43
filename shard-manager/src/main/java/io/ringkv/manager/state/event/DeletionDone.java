package io.ringkv.manager.state.event;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A server deleted a replica, or the server was removed.
 *
 * @param shard of which shard
 * @param server at which server
 */
public record DeletionDone(ShardId shard, ServerId server) implements ClusterEvent {

    /** None may be null. */
    public DeletionDone {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(server, "server");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withOperations(state.operations().without(shard, server));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.deletionDone(this);
    }
}
