package io.ringkv.manager.state.event;

import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.RegisteredServer;
import java.util.Objects;

/**
 * A server registered, or updated its registration.
 *
 * @param server as it is now in the replicated state
 * @param isPublished what others see of it is new or has changed
 */
public record ServerRegistered(RegisteredServer server, boolean isPublished) implements ClusterEvent {

    /** The server may not be null. */
    public ServerRegistered {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withServer(server);
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.registered(this);
    }
}
