package io.ringkv.cli.status.view;

import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.Replica;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.support.health.Nodes;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Interprets a {@link ClusterStatus} for display: counts, and labels instead of ids. Pure. */
public final class ClusterView {

    private final ClusterStatus status;
    private final Nodes nodes;
    private final List<ShardStatus> shards;
    private final Map<Long, ServerStatus> serversById = new HashMap<>();
    private final Map<Long, Integer> shardsByLeader = new HashMap<>();
    private final Map<Long, Integer> placedByServer = new HashMap<>();

    public ClusterView(ClusterStatus status) {
        this.status = status;
        this.nodes = new Nodes(status);
        this.shards = status.getShardsList().stream()
                .sorted(Comparator.comparingInt(
                        (ShardStatus shard) -> shard.getRecord().getShard()))
                .toList();
        for (ServerStatus server : status.getServersList()) {
            long id = server.getServer().getServerId();
            serversById.put(id, server);
        }
        for (ShardStatus shard : status.getShardsList()) {
            shardsByLeader.merge(shard.getLeader(), 1, Integer::sum);
            shard.getRecord()
                    .getReplicasList()
                    .forEach(replica -> placedByServer.merge(replica.getServerId(), 1, Integer::sum));
        }
    }

    public ClusterHealth health() {
        return ClusterHealth.of(status);
    }

    public Nodes nodes() {
        return nodes;
    }

    public ClusterStatus status() {
        return status;
    }

    /** Returns a figure that comes from heartbeats, or null if no manager leader receives them. */
    public <T> @Nullable T ifKnown(T figure) {
        return status.getComplete() ? figure : null;
    }

    /** Like {@link #ifKnown}, for a table. */
    public Object orUnknown(Object figure) {
        return status.getComplete() ? figure : "unknown";
    }

    public String clusterId() {
        return Objects.toString(IdMessages.optionalClusterId(status.getClusterId()), "");
    }

    /** Servers that are not removed, in the order of their labels, s2 before s10. */
    public List<ServerStatus> servers() {
        return status.getServersList().stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .sorted(Comparator.comparing(
                        (ServerStatus server) -> server.getServer().getLabel(), LabelOrder.INSTANCE))
                .toList();
    }

    /** Members of the manager group, and standbys, in the order of their labels. */
    public List<ManagerStatus> managers() {
        return status.getManagersList().stream()
                .sorted(Comparator.comparing(
                        (ManagerStatus manager) -> manager.getManager().getLabel(), LabelOrder.INSTANCE))
                .toList();
    }

    /** Members of the manager group. */
    public List<ManagerStatus> members() {
        return managers().stream().filter(manager -> !manager.getStandby()).toList();
    }

    /** Labels of the reachable standbys. */
    public List<String> standbys() {
        return managers().stream()
                .filter(manager -> manager.getStandby() && manager.getReachable())
                .map(nodes::nameOf)
                .toList();
    }

    public List<ShardStatus> shards() {
        return shards;
    }

    /** Numbers of the shards that are closed to users until a restore has ended. */
    public List<String> closedShards() {
        return health().shards(ShardProblem.RESTORING);
    }

    public int shardsWithLeader() {
        return health().shardsWithout(ShardProblem.NO_LEADER);
    }

    public int shardsFullyReplicated() {
        return health().shardsWithout(ShardProblem.UNDER_REPLICATED);
    }

    public boolean isFullyReplicated(ShardStatus shard) {
        return !health().has(shard, ShardProblem.UNDER_REPLICATED);
    }

    /** Label of the manager that leads, or null. */
    public @Nullable String managerLeader() {
        for (ManagerStatus manager : status.getManagersList()) {
            if (manager.getLeader()) {
                return manager.getManager().getLabel();
            }
        }
        return status.getManagerLeader() == 0 ? null : new ManagerId(status.getManagerLeader()).toString();
    }

    /** Like {@link #managerLeader}, but the name of its node if it has one; {@code none} if no manager leads. */
    public String leaderName() {
        return status.getManagersList().stream()
                .filter(ManagerStatus::getLeader)
                .map(nodes::nameOf)
                .findFirst()
                .orElse(Objects.requireNonNullElse(managerLeader(), "none"));
    }

    /** Label of a server, or its id when it is not known. */
    public String label(long serverId) {
        String label = server(serverId).getServer().getLabel();
        return label.isEmpty() ? new ServerId(serverId).toString() : label;
    }

    /** The default instance if the server is not known. */
    public ServerStatus server(long serverId) {
        return serversById.getOrDefault(serverId, ServerStatus.getDefaultInstance());
    }

    /** Whether the server is ACTIVE or DRAINING. The reports of any other server are out of date. */
    public boolean isInService(long serverId) {
        return ClusterHealth.isInService(server(serverId));
    }

    /** How many replicas the shard map places on a server. */
    public int placedReplicas(ServerStatus server) {
        return placedByServer.getOrDefault(server.getServer().getServerId(), 0);
    }

    /** How many replicas a server reports, or how many are placed on it if it does not report now. */
    public int replicaCount(ServerStatus server) {
        return ClusterHealth.isInService(server) && server.hasHeartbeatAgeMillis()
                ? server.getReplicas()
                : placedReplicas(server);
    }

    /** Label of the leader, or {@code -}. */
    public String leader(ShardStatus shard) {
        return ClusterHealth.isLed(shard) ? label(shard.getLeader()) : "-";
    }

    /** How many shards a server leads now. Its own last report would be stale after a crash. */
    public int leaders(ServerStatus server) {
        return status.getComplete()
                ? shardsByLeader.getOrDefault(server.getServer().getServerId(), 0)
                : server.getLeaders();
    }

    /** Labels of the replicas, comma-separated. */
    public String replicas(ShardStatus shard) {
        return replicaLabels(shard).stream().collect(Collectors.joining(","));
    }

    public List<String> replicaLabels(ShardStatus shard) {
        return shard.getRecord().getReplicasList().stream()
                .map(Replica::getServerId)
                .map(this::label)
                .sorted(LabelOrder.INSTANCE)
                .toList();
    }

    public static TokenRange range(ShardStatus shard) {
        return ShardMapMessages.fromMessage(shard.getRecord().getRange());
    }

    public static String state(ServerState state) {
        return state.name().replace("SERVER_STATE_", "");
    }

    /** Labels of the servers that have a replica of the shard and are not in service. */
    public List<String> away(ShardStatus shard) {
        return shard.getRecord().getReplicasList().stream()
                .map(Replica::getServerId)
                .filter(server -> !isInService(server))
                .map(this::label)
                .sorted(LabelOrder.INSTANCE)
                .toList();
    }

    /** Labels of the servers whose replica is running but has not caught up yet. */
    public List<String> catchingUp(ShardStatus shard) {
        return shard.getReplicasList().stream()
                .filter(replica -> replica.getReported()
                        && replica.getFailure().isEmpty()
                        && !replica.getCaughtUp()
                        && isInService(replica.getServerId()))
                .map(replica -> label(replica.getServerId()))
                .sorted(LabelOrder.INSTANCE)
                .toList();
    }
}
