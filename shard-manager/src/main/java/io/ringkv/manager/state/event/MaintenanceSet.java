package io.ringkv.manager.state.event;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Maintenance;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The maintenance of a server was set or ended. Not published, because clients are not affected.
 *
 * @param server which
 * @param maintenance the mark, null if it ended
 */
public record MaintenanceSet(ServerId server, @Nullable Maintenance maintenance) implements ClusterEvent {

    /** The server may not be null. */
    public MaintenanceSet {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public ClusterState foldInto(ClusterState state) {
        return state.withServer(state.requireServer(server).withMaintenance(maintenance));
    }

    @Override
    public boolean isPublished() {
        return false;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.maintenanceSet(this);
    }
}
