package io.ringkv.manager.state.event;

import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.state.ClusterState;

/** The settings for automatic splits changed. */
public record SplitPolicySet(SplitPolicy policy) implements ClusterEvent {
    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withOperations(state.operations().withSplitPolicy(policy));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.splitPolicySet(this);
    }
}
