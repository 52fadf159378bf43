package io.ringkv.manager.state.command.server;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.proto.CountMaintenanceCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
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
                : Decision.of(MaintainServer.event(server, new Maintenance(number, leftMillis)));
    }

    public static CountMaintenance of(CountMaintenanceCommand message) {
        return new CountMaintenance(
                IdMessages.serverId(message.getServerId()), message.getNumber(), message.getLeftMillis());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setCountMaintenance(CountMaintenanceCommand.newBuilder()
                .setServerId(server.value())
                .setNumber(number)
                .setLeftMillis(leftMillis));
    }
}
