package io.ringkv.manager.node;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.manager.state.command.ClusterCommand;
import io.ringkv.manager.state.command.MarkServer;
import io.ringkv.manager.state.command.RegisterServer;
import io.ringkv.manager.state.command.RemoveServer;
import io.ringkv.manager.state.command.SetReplicationFactor;
import java.util.List;
import java.util.function.BiPredicate;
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

    /** Returns the server that had the address of a registering node before the node lost its data, or null if there is none. */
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
