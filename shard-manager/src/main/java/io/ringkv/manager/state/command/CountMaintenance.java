package io.ringkv.manager.state.command;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.event.MaintenanceSet;
import java.util.Objects;

/**
 * Records the remaining time of a maintenance. Logged periodically, so that the next leader continues the count instead
 * of restarting it.
 *
 * @param server which
 * @param number number of the mark; another one by now is left alone
 * @param leftMillis what is left of its time; a mark that has no more than that is left alone
 */
public record CountMaintenance(ServerId server, long number, long leftMillis) implements ClusterCommand {

    /** @throws IllegalArgumentException if nothing is left, or more than there can be */
    public CountMaintenance {
        Objects.requireNonNull(server, "server");
        if (leftMillis < 1 || leftMillis > Maintenance.MAX_MILLIS) {
            throw new IllegalArgumentException(
                    "maintenance: " + leftMillis + " ms left (expected: 1 to " + Maintenance.MAX_MILLIS + ")");
        }
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        Maintenance present = known == null ? null : known.maintenance();
        return present == null || present.number() != number || present.millis() <= leftMillis
                ? Decision.nothing()
                : Decision.of(new MaintenanceSet(server, new Maintenance(number, leftMillis)));
    }

    @Override
    public boolean isLeadersDecision() {
        return true;
    }

    @Override
    public <R> R match(Cases<R> cases) {
        return cases.countMaintenance(this);
    }
}
