package io.ringkv.manager.state.event;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ClusterState;
import java.util.Objects;

/**
 * The draining of a server started or stopped.
 *
 * @param server which
 * @param on true if it started
 */
public record ServerDrainSet(ServerId server, boolean on) implements ClusterEvent {

    /** May not be null. */
    public ServerDrainSet {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withServer(state.requireServer(server).withDraining(on));
    }

    @Override
    public boolean isPublished() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.drainSet(this);
    }
}
