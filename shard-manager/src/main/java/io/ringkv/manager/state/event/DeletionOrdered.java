package io.ringkv.manager.state.event;

import io.ringkv.manager.operation.PendingDeletion;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A replica is to be deleted.
 *
 * @param cleaning which, and by what right
 */
public record DeletionOrdered(PendingDeletion cleaning) implements ClusterEvent {

    /** May not be null. */
    public DeletionOrdered {
        Objects.requireNonNull(cleaning, "cleaning");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withReservedEpoch(cleaning.shard(), cleaning.epoch())
                .withOperations(state.operations().with(cleaning));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.cleaningOrdered(this);
    }
}
