package io.ringkv.manager.node;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.state.ClusterCommand;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.SetReplicationFactor;
import io.ringkv.manager.state.command.server.MarkServer;
import io.ringkv.manager.state.command.server.RegisterServer;
import io.ringkv.manager.state.command.server.RemoveServer;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides the changes that the leading manager makes for nodes, and that separate processes leave to an operator. */
public final class NodePolicy {

    private NodePolicy() {}

    /** Returns the command that raises the replication factor to 3, or null if it is not due. */
    public static @Nullable ClusterCommand growth(ClusterState state) {
        int wanted = ClusterSettings.USUAL_REPLICATION_FACTOR;
        boolean isDue = state.grows()
                && state.isPlaced()
                && state.replicationFactor() < wanted
                && state.servers().values().stream()
                                .filter(RegisteredServer::isUsable)
                                .count()
                        >= wanted;
        return isDue ? new SetReplicationFactor(wanted) : null;
    }

    /**
     * Returns the server that had the address of a registering node before the node lost its data, or null if there is
     * none.
     */
    public static @Nullable ServerRecord predecessor(ClusterState state, RegisterServer node) {
        if (state.servers().containsKey(node.server())) {
            return null;
        }
        return serversAt(state, node.addresses().client())
                .filter(RegisteredServer::isPresent)
                .map(RegisteredServer::record)
                .filter(server ->
                        node.wantedLabel().isEmpty() || node.wantedLabel().equals(server.label()))
                .findFirst()
                .orElse(null);
    }

    /**
     * The next step in removing a predecessor that has stopped sending heartbeats.
     *
     * @return null while one of its shards has no healthy majority without it, because its disk may still return
     */
    public static @Nullable ClusterCommand retire(
            ClusterState state, ServerRecord predecessor, BiPredicate<ServerId, ManagedShard> isHealthy) {
        ServerId id = predecessor.id();
        if (predecessor.state() != ServerState.DOWN) {
            return new MarkServer(id, predecessor.state(), ServerState.DOWN);
        }
        boolean isDispensable = state.shardsThatMayNeed(id).stream()
                .allMatch(shard -> state.keepsMajority(shard, id, voter -> isHealthy.test(voter, shard)));
        return isDispensable ? new RemoveServer(id, true) : null;
    }

    /**
     * Gives a new node without a label its name. That is the name of its manager, which is there first if the node has
     * formed the cluster or has lost its data, and otherwise the name of its host.
     */
    public static RegisterServer named(ClusterState state, RegisterServer node, String hostName) {
        if (hostName.isEmpty()
                || !node.wantedLabel().isEmpty()
                || state.servers().containsKey(node.server())) {
            return node;
        }
        String address = node.addresses().client();
        List<ManagerRecord> managers = Stream.concat(
                        state.managers().members().stream(), state.managers().standbys().stream())
                .toList();
        List<String> own = managers.stream()
                .filter(manager -> manager.clientAddress().equals(address))
                .map(ManagerRecord::label)
                .filter(label -> !label.matches("m[0-9]+"))
                .toList();
        Predicate<String> isTaken = label -> state.isLabelTaken(label, node.server())
                || managers.stream()
                        .anyMatch(manager -> manager.label().equals(label)
                                && !manager.clientAddress().equals(address));
        Stream<String> former = serversAt(state, address)
                .map(server -> server.record().label())
                .filter(label -> own.stream().anyMatch(manager -> isNumbered(manager, label)));
        String name = Stream.concat(former, own.stream())
                .filter(isTaken.negate())
                .findFirst()
                .orElseGet(() -> freeName(hostName, isTaken));
        return new RegisterServer(
                node.server(), name, node.addresses(), node.zone(), node.version(), node.levelHighest());
    }

    /** The first of {@code kv}, {@code kv-2}, {@code kv-3}, … that is free. */
    public static String freeName(String wanted, Predicate<String> isTaken) {
        String name = wanted;
        for (int number = 2; isTaken.test(name); number++) {
            name = wanted + "-" + number;
        }
        return name;
    }

    /**
     * The name under which a manager is shown. The manager of an emptied node is logged with a number, because its
     * predecessor still has the name then. It goes by the node's name once that is free.
     */
    public static String nameOf(ClusterState state, ManagerRecord manager) {
        return serverOf(state, manager)
                .map(server -> server.record().label())
                .filter(name ->
                        isNumbered(manager.label(), name) && !state.managers().isLabelTaken(name, manager.id()))
                .orElse(manager.label());
    }

    private static boolean isNumbered(String label, String name) {
        return label.matches(Pattern.quote(name) + "(-[0-9]+)+");
    }

    /**
     * The server of a manager's node; empty for a separate manager. Of two at its address, the one that is not DOWN.
     */
    public static Optional<RegisteredServer> serverOf(ClusterState state, ManagerRecord manager) {
        return serversAt(state, manager.clientAddress())
                .filter(RegisteredServer::isPresent)
                .min(Comparator.comparing(server -> server.record().state() == ServerState.DOWN));
    }

    /** Whether a manager belongs to a node whose server was removed. */
    public static boolean isOfRemovedNode(ClusterState state, ManagerRecord manager) {
        List<RegisteredServer> servers =
                serversAt(state, manager.clientAddress()).toList();
        return !servers.isEmpty() && servers.stream().noneMatch(RegisteredServer::isPresent);
    }

    private static Stream<RegisteredServer> serversAt(ClusterState state, String clientAddress) {
        return state.servers().values().stream()
                .filter(server -> server.record().clientAddress().equals(clientAddress));
    }
}
