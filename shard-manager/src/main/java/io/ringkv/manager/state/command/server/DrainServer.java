package io.ringkv.manager.state.command.server;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.proto.DrainServerCommand;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.ServerDrainSetEvent;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.RequestedCommand;
import java.util.Objects;

/**
 * Starts or stops draining a server. After a drain is stopped, replicas return only through rebalancing.
 *
 * <p>Refused if the servers that stay could not hold all replicas of a shard.
 *
 * @param server which
 * @param on true to drain it, false to stop draining it
 */
public record DrainServer(ServerId server, boolean on) implements RequestedCommand {

    /** May not be null. */
    public DrainServer {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        if (known == null) {
            return Decision.refuse(ErrorCode.SERVER_NOT_FOUND, "Server " + server + " is not registered");
        }
        String label = known.record().label();
        if (!known.isPresent()) {
            return Decision.refuse(ErrorCode.SERVER_NOT_FOUND, "Server " + label + " was removed");
        }
        if (known.draining() == on) {
            return Decision.nothing();
        }
        long staying = state.usableServersWithout(server);
        if (on && staying < state.replicationFactor()) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Without server " + label + " there are " + staying + " usable servers for a replication factor of "
                            + state.replicationFactor(),
                    "Add a server first, bring back one that is down, or lower the replication factor:"
                            + " ringkv cluster set replication-factor N.");
        }
        return Decision.of(ManagerEvent.newBuilder()
                .setServerDrainSet(ServerDrainSetEvent.newBuilder()
                        .setServerId(server.value())
                        .setOn(on)));
    }

    public static DrainServer of(DrainServerCommand message) {
        return new DrainServer(IdMessages.serverId(message.getServerId()), message.getOn());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setDrainServer(
                DrainServerCommand.newBuilder().setServerId(server.value()).setOn(on));
    }
}
