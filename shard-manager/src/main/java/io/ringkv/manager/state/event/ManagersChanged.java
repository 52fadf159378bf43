package io.ringkv.manager.state.event;

import io.ringkv.manager.membership.roster.ChangePhase;
import io.ringkv.manager.membership.roster.ManagerChange;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * A membership change of the manager group started, was aborted, or ended.
 *
 * @param change as it is now
 * @param phase what became of it
 */
public record ManagersChanged(ManagerChange change, ChangePhase phase) implements ClusterEvent {

    /** None may be null. */
    public ManagersChanged {
        Objects.requireNonNull(change, "change");
        Objects.requireNonNull(phase, "phase");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withManagers(state.managers().after(change, phase));
    }

    @Override
    public boolean isPublished() {
        return phase == ChangePhase.DONE;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.managersChanged(this);
    }
}
