package io.ringkv.manager.state.command.server;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.proto.MaintainServerCommand;
import io.ringkv.manager.proto.MaintenanceSetEvent;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.Maintenance;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.StateMessages;
import io.ringkv.manager.state.command.RequestedCommand;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Starts or ends a server's maintenance. Starting it again restarts its timer.
 *
 * @param server which
 * @param millis how long at most; 0 to end it
 */
public record MaintainServer(ServerId server, long millis) implements RequestedCommand {

    /** @throws IllegalArgumentException if the time is out of bounds */
    public MaintainServer {
        Objects.requireNonNull(server, "server");
        if (millis < 0 || millis > Maintenance.MAX_MILLIS) {
            throw new IllegalArgumentException(
                    "maintenance: " + millis + " ms (expected: 0 to " + Maintenance.MAX_MILLIS + ")");
        }
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        if (known == null) {
            return Decision.refuse(ErrorCode.SERVER_NOT_FOUND, "Server " + server + " is not registered");
        }
        if (!known.isPresent()) {
            return Decision.refuse(
                    ErrorCode.SERVER_NOT_FOUND, "Server " + known.record().label() + " was removed");
        }
        if (millis > 0) {
            return Decision.of(event(server, new Maintenance(state.history().total(), millis)));
        }
        return known.maintenance() == null ? Decision.nothing() : Decision.of(event(server, null));
    }

    /** @param maintenance null if it has ended */
    static ManagerEvent.Builder event(ServerId server, @Nullable Maintenance maintenance) {
        MaintenanceSetEvent.Builder set = MaintenanceSetEvent.newBuilder().setServerId(server.value());
        return ManagerEvent.newBuilder()
                .setMaintenanceSet(
                        maintenance == null ? set : set.setMaintenance(StateMessages.toMessage(maintenance)));
    }

    public static MaintainServer of(MaintainServerCommand message) {
        return new MaintainServer(IdMessages.serverId(message.getServerId()), message.getMillis());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setMaintainServer(
                MaintainServerCommand.newBuilder().setServerId(server.value()).setMillis(millis));
    }
}
