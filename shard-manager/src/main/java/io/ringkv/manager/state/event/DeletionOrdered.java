package io.ringkv.manager.state.event;

import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * The deletion of a replica was ordered.
 *
 * @param deletion the replica, and the configuration that justifies its deletion
 */
public record DeletionOrdered(PendingDeletion deletion) implements ClusterEvent {

    /** May not be null. */
    public DeletionOrdered {
        Objects.requireNonNull(deletion, "cleaning");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withReservedEpoch(deletion.shard(), deletion.epoch())
                .withOperations(state.operations().with(deletion));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.deletionOrdered(this);
    }
}
