package io.ringkv.manager.state.event;

import io.ringkv.manager.operation.Operations;
import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import java.util.List;
import java.util.Objects;

/**
 * A shard that had permanently lost its majority was recovered from one replica, as a new incarnation.
 *
 * @param shard as it is from now on
 * @param deletions replicas of the former incarnation, to be deleted wherever they turn up
 * @param loss what may be lost, in words
 */
public record ShardRecovered(ManagedShard shard, List<PendingDeletion> deletions, String loss) implements ClusterEvent {

    /** Keeps a copy. */
    public ShardRecovered {
        Objects.requireNonNull(shard, "shard");
        Objects.requireNonNull(loss, "loss");
        deletions = List.copyOf(deletions);
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        Operations operations = state.operations().without(shard.record().id(), shard.firstLeader());
        for (PendingDeletion deletion : deletions) {
            operations = operations.with(deletion);
        }
        return state.withShards(List.of(shard)).withOperations(operations);
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.recovered(this);
    }
}
