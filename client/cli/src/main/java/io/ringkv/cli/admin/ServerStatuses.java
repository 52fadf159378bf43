package io.ringkv.cli.admin;

import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.List;
import java.util.Optional;

/** Looks up one server in a cluster status. Stateless. */
final class ServerStatuses {

    private ServerStatuses() {}

    /** Finds the server with this label or id. If several match, prefers one that is not removed. */
    static Optional<ServerStatus> find(ClusterStatus status, String name) {
        List<ServerStatus> named = status.getServersList().stream()
                .filter(server -> server.getServer().getLabel().equals(name)
                        || new ServerId(server.getServer().getServerId())
                                .toString()
                                .equals(name))
                .toList();
        return named.stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .findFirst()
                .or(() -> named.stream().findFirst());
    }

    /** How many shards name the server as a holder of a replica. */
    static long replicas(ClusterStatus status, long serverId) {
        return status.getShardsList().stream()
                .map(ShardStatus::getRecord)
                .filter(record ->
                        record.getReplicasList().stream().anyMatch(replica -> replica.getServerId() == serverId))
                .count();
    }

    /** How many shards the server leads. */
    static long leaders(ClusterStatus status, long serverId) {
        return status.getShardsList().stream()
                .filter(shard -> shard.getLeader() == serverId)
                .count();
    }
}
