package io.ringkv.manager.state.event;

import io.ringkv.manager.state.BootstrapRecord;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * The cluster was created.
 *
 * @param bootstrapRecord how
 */
public record ClusterCreated(BootstrapRecord bootstrapRecord) implements ClusterEvent {

    /** May not be null. */
    public ClusterCreated {
        Objects.requireNonNull(bootstrapRecord, "founding");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withBootstrapRecord(bootstrapRecord);
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.created(this);
    }
}
