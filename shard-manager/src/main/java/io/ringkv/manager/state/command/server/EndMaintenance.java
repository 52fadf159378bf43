package io.ringkv.manager.state.command.server;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.proto.EndMaintenanceCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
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
                : Decision.of(MaintainServer.event(server, null));
    }

    public static EndMaintenance of(EndMaintenanceCommand message) {
        return new EndMaintenance(IdMessages.serverId(message.getServerId()), message.getNumber());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setEndMaintenance(
                EndMaintenanceCommand.newBuilder().setServerId(server.value()).setNumber(number));
    }
}
