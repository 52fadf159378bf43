package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;

/**
 * Operations were paused or resumed.
 *
 * @param paused whether they wait
 */
public record OperationsPaused(boolean paused) implements ClusterEvent {

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withOperations(state.operations().withPaused(paused));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.paused(this);
    }
}
