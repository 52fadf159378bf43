package io.ringkv.manager.state.command.server;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.MarkServerCommand;
import io.ringkv.manager.proto.ServerMarkedEvent;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.RegisteredServer;
import java.util.Objects;

/**
 * Marks a server as up or DOWN, based on its heartbeats.
 *
 * @param server which
 * @param from its state when the leader decided; if it is another by now, the command is void
 * @param to DOWN; or, if it sends heartbeats, ACTIVE or DRAINING
 */
public record MarkServer(ServerId server, ServerState from, ServerState to) implements ClusterCommand {

    /** None may be null. */
    public MarkServer {
        Objects.requireNonNull(server, "server");
        Objects.requireNonNull(from, "from");
        Objects.requireNonNull(to, "to");
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        if (known == null) {
            return Decision.refuse(ErrorCode.SERVER_NOT_FOUND, "Server " + server + " is not registered");
        }
        ServerState present = known.record().state();
        if (present != from) {
            return Decision.refuse(
                    ErrorCode.CONDITION_FAILED,
                    "Server " + server + " is " + present + " and was expected to be " + from);
        }
        if (!isAllowed(known.stateWhenHeard())) {
            return Decision.refuse(
                    ErrorCode.INVALID_ARGUMENT, "A server cannot be marked " + to + " while it is " + from);
        }
        return Decision.of(ManagerEvent.newBuilder()
                .setServerMarked(ServerMarkedEvent.newBuilder()
                        .setServerId(server.value())
                        .setFrom(ShardMapMessages.toMessage(from))
                        .setTo(ShardMapMessages.toMessage(to))));
    }

    private boolean isAllowed(ServerState heard) {
        return switch (from) {
            case JOINING -> to == heard || to == ServerState.DOWN;
            case ACTIVE, DRAINING -> to == ServerState.DOWN;
            case DOWN -> to == heard;
            case SUSPECT, REMOVED -> false;
        };
    }

    public static MarkServer of(MarkServerCommand message) {
        return new MarkServer(
                IdMessages.serverId(message.getServerId()),
                ShardMapMessages.fromMessage(message.getFrom()),
                ShardMapMessages.fromMessage(message.getTo()));
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setMarkServer(MarkServerCommand.newBuilder()
                .setServerId(server.value())
                .setFrom(ShardMapMessages.toMessage(from))
                .setTo(ShardMapMessages.toMessage(to)));
    }
}
