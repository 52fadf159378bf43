package io.ringkv.manager.state.event;

import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * An operation started, advanced or ended. Not published: {@link ReplicasChanged} records changes of voters.
 *
 * @param operation as it is now
 */
public record OperationChanged(Operation operation) implements ClusterEvent {

    /** May not be null. */
    public OperationChanged {
        Objects.requireNonNull(operation, "operation");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withReservedEpoch(operation.order().shard(), operation.epoch())
                .withOperations(state.operations().with(operation));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.operationChanged(this);
    }
}
