package io.ringkv.manager.state.command.server;

import com.google.common.collect.Lists;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.proto.RemoveServerCommand;
import io.ringkv.manager.proto.ServerRemovedEvent;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Decision;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Removes a server from the cluster permanently. Refused while it is a voter of a shard, or may have become one through
 * a running operation. With force it is still removed if it is DOWN and every such shard keeps a majority of voters
 * that are not. Its replicas are then replaced like those of any dead server, but it can never return with them.
 *
 * <p>A leader's decision, because with force the leader has looked at the health of those that stay.
 *
 * @param server which
 * @param force whether shard records may name it
 */
public record RemoveServer(ServerId server, boolean force) implements ClusterCommand {

    private static final int SHARDS_NAMED = 10;

    /** May not be null. */
    public RemoveServer {
        Objects.requireNonNull(server, "server");
    }

    @Override
    public Decision decide(ClusterState state) {
        RegisteredServer known = state.servers().get(server);
        if (known == null) {
            return Decision.refuse(ErrorCode.SERVER_NOT_FOUND, "Server " + server + " is not registered");
        }
        if (!known.isPresent()) {
            return Decision.nothing();
        }
        List<ManagedShard> held = state.shardsThatMayNeed(server);
        Operation coming = operationTo(state);
        if (coming != null && !force) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Operation " + coming.number() + " is bringing a replica of shard "
                            + coming.order().shard() + " to server "
                            + known.record().label(),
                    "Wait until it has finished, or cancel it.");
        }
        if (held.isEmpty() && known.isUsable() && state.usableServersWithout(server) < state.replicationFactor()) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Without server " + known.record().label() + " there are " + state.usableServersWithout(server)
                            + " usable servers for a replication factor of " + state.replicationFactor(),
                    "Add a server first, or lower the replication factor: ringkv cluster set replication-factor N.");
        }
        if (held.isEmpty()) {
            return removed(held);
        }
        return force ? decideByForce(state, known, held) : refuse(state, known, held);
    }

    private @Nullable Operation operationTo(ClusterState state) {
        return state.operations().running().values().stream()
                .filter(operation -> server.equals(operation.order().target()))
                .findFirst()
                .orElse(null);
    }

    private Decision decideByForce(ClusterState state, RegisteredServer known, List<ManagedShard> held) {
        String label = known.record().label();
        if (known.record().state() != ServerState.DOWN) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Server " + label + " is " + known.record().state() + "; only a server that is DOWN can be removed"
                            + " with its replicas",
                    "Drain it: ringkv server drain " + label + ".");
        }
        List<ManagedShard> lost =
                held.stream().filter(shard -> !keepsMajority(state, shard)).toList();
        if (!lost.isEmpty()) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    "Without server " + label + " " + name(lost)
                            + " would permanently have no majority of voters, and the data would be lost",
                    lost.stream().anyMatch(shard -> isChanging(state, shard))
                            ? "Bring the server back, or wait until the operation on the shard has finished and try again."
                            : "Bring back this server, or another one that holds the same shards.");
        }
        return removed(held);
    }

    private Decision removed(List<ManagedShard> held) {
        return Decision.of(ManagerEvent.newBuilder()
                .setServerRemoved(ServerRemovedEvent.newBuilder()
                        .setServerId(server.value())
                        .addAllShards(Lists.transform(
                                held, shard -> shard.record().id().value()))));
    }

    private Decision refuse(ClusterState state, RegisteredServer known, List<ManagedShard> held) {
        String label = known.record().label();
        String sentence = "Server " + label + " holds a replica of " + name(held);
        if (known.record().state() != ServerState.DOWN) {
            return Decision.refuse(
                    ErrorCode.SAFETY_REFUSED,
                    sentence,
                    "Drain it first: ringkv server drain " + label + " --wait; then remove it.");
        }
        long lost = held.stream().filter(shard -> !keepsMajority(state, shard)).count();
        String advice = lost > 0
                ? "Bring it back: " + lost + " of these shards have no majority without it."
                : "Wait until its replicas are replaced, or use --force. With --force no acknowledged"
                        + " write is lost, the shards continue with one replica fewer until they are repaired,"
                        + " and the server can never rejoin.";
        return Decision.refuse(ErrorCode.SAFETY_REFUSED, sentence, advice);
    }

    private static boolean isChanging(ClusterState state, ManagedShard shard) {
        return state.operations().of(shard.record().id()) != null;
    }

    private boolean keepsMajority(ClusterState state, ManagedShard shard) {
        return state.keepsMajority(shard, server, voter -> {
            ServerState other = state.stateOf(voter);
            return other == ServerState.ACTIVE || other == ServerState.DRAINING;
        });
    }

    /** For example {@code 3 shards (1, 2, 5)}; not all of very many. */
    public static String name(List<ManagedShard> shards) {
        List<String> numbers = new ArrayList<>(
                shards.stream().map(shard -> shard.record().id().toString()).toList());
        if (numbers.size() == 1) {
            return "shard " + numbers.get(0);
        }
        String named = numbers.stream().limit(SHARDS_NAMED).collect(Collectors.joining(", "));
        return numbers.size() + " shards (" + named + (numbers.size() > SHARDS_NAMED ? ", ...)" : ")");
    }

    public static RemoveServer of(RemoveServerCommand message) {
        return new RemoveServer(IdMessages.serverId(message.getServerId()), message.getForce());
    }

    @Override
    public ManagerEntry.Builder writeTo(ManagerEntry.Builder entry) {
        return entry.setRemoveServer(
                RemoveServerCommand.newBuilder().setServerId(server.value()).setForce(force));
    }
}
