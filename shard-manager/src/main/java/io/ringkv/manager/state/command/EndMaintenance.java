package io.ringkv.manager.state.command;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.event.MaintenanceSet;
import java.util.Objects;

/**
 * Ends a maintenance whose time has expired.
 *
 * @param server which
 * @param number number of the mark; another one by now is left alone
 */
public record EndMaintenance(ServerId server, long number) implements ClusterCommand {

    /** May not be null. */
    public EndMaintenance {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        Maintenance present = known == null ? null : known.maintenance();
        return present == null || present.number() != number
                ? Decision.nothing()
                : Decision.of(new MaintenanceSet(server, null));
    }

    @Override
    public boolean isLeadersDecision() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.endMaintenance(this);
    }
}
