package io.ringkv.cli.status;

import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ClusterProblem;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ServerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.health.Nodes;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Interprets a {@link ClusterStatus} for display: counts, labels instead of ids, and a list of problems. Pure.
 *
 * <p>Ready means: a manager leads, the shards are placed, each has a leader and its full number of healthy replicas, none is
 * closed for a restore or known to have replicas that differ without a majority, and no server is missing. Everything else is
 * named in {@link #problems}.
 */
public final class ClusterView {
    private static final int RANGES_NAMED = 8;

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
    <T> @Nullable T ifKnown(T figure) {
        return status.getComplete() ? figure : null;
    }

    /** Like {@link #ifKnown}, for a table. */
    Object orUnknown(Object figure) {
        return status.getComplete() ? figure : "unknown";
    }

    String clusterId() {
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
    List<ManagerStatus> managers() {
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
    List<String> standbys() {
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

    int shardsWithLeader() {
        return health().shardsWithout(ShardProblem.NO_LEADER);
    }

    int shardsFullyReplicated() {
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
    int replicaCount(ServerStatus server) {
        return ClusterHealth.isInService(server) && server.hasHeartbeatAgeMillis()
                ? server.getReplicas()
                : placedReplicas(server);
    }

    /** Label of the leader, or {@code -}. */
    String leader(ShardStatus shard) {
        return ClusterHealth.isLed(shard) ? label(shard.getLeader()) : "-";
    }

    /** How many shards a server leads now. Its own last report would be stale after a crash. */
    public int leaders(ServerStatus server) {
        return status.getComplete()
                ? shardsByLeader.getOrDefault(server.getServer().getServerId(), 0)
                : server.getLeaders();
    }

    /** Labels of the replicas, comma-separated. */
    String replicas(ShardStatus shard) {
        return replicaLabels(shard).stream().collect(Collectors.joining(","));
    }

    List<String> replicaLabels(ShardStatus shard) {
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

    /** The reasons why the cluster is not ready, most important first; empty if it is ready. */
    public List<String> problems() {
        List<String> problems = new ArrayList<>(ReportedLoss.problems(this));
        ClusterConflict.reportedIn(status)
                .ifPresent(conflict -> problems.add(conflict + "; ringkv doctor says what to do"));
        if (health().has(ClusterProblem.NO_MANAGER_LEADER)) {
            problems.add("no manager leader answers: " + nodes.withoutManagerLeader()
                    + ", and sizes and health are unknown. Start the "
                    + (nodes.exist() ? "nodes" : "managers")
                    + "; if a majority is lost for good, see ringkv manager recover --help");
        }
        if (health().has(ClusterProblem.NOT_PLACED)) {
            problems.add("the shards are not placed yet: " + servers().size() + " of " + status.getExpectedServers()
                    + " expected " + nodes.noun() + "s have joined");
        }
        nodes.absence().ifPresent(problems::add);
        for (ManagerStatus manager : members()) {
            if (health().has(manager, ManagerProblem.UNREACHABLE) && status.getComplete() && !nodes.isAway(manager)) {
                problems.add(describe(manager) + " is " + (manager.getDown() ? "DOWN" : "not reachable"));
            }
        }
        members().stream()
                .filter(manager -> health().has(manager, ManagerProblem.DIVERGED))
                .forEach(manager -> problems.add(describe(manager)
                        + " has a different state than the leader after log entry " + manager.getDivergedIndex()));
        if (health().has(ClusterProblem.TOO_FEW_MANAGERS)) {
            problems.add(
                    "the manager group has " + members().size() + " of " + status.getManagersWanted() + " members");
        }
        Map<String, List<String>> unwanted = new TreeMap<>();
        for (ServerStatus server : servers()) {
            if (!nodes.exist() && health().has(server, ServerProblem.OUT_OF_SERVICE)) {
                unwanted.computeIfAbsent(state(server.getServer().getState()), state -> new ArrayList<>())
                        .add(server.getServer().getLabel());
            }
        }
        unwanted.forEach((state, labels) -> problems.add(
                labels.size() == 1
                        ? "server " + labels.get(0) + " is " + state
                        : labels.size() + " servers are " + state + ": " + LabelRanges.of(labels, RANGES_NAMED)));
        health().servers(ServerProblem.STARTING)
                .forEach(label -> problems.add(label + " is starting, and has not opened all its ports"));
        addShardProblems(problems);
        return problems;
    }

    private String describe(ManagerStatus manager) {
        return (nodes.serverOf(manager).isPresent() ? "the manager of node " : "manager ") + nodes.nameOf(manager);
    }

    private void addShardProblems(List<String> problems) {
        if (health().has(ClusterProblem.NO_MANAGER_LEADER)) {
            return; // only the manager leader has current reports of all shards
        }
        List<String> full = shards.stream()
                .filter(shard -> health().has(server(shard.getLeader()), ServerProblem.DISK_FULL))
                .map(shard -> Integer.toString(shard.getRecord().getShard()))
                .toList();
        List<String> disagreeing = status.getDisagreementsList().stream()
                .map(disagreement -> Integer.toString(disagreement.getShard()))
                .toList();
        addList(problems, disagreeing, "without a majority of replicas that agree");
        addList(problems, closedShards(), "closed until the node or command with --restore has finished");
        addList(problems, health().shards(ShardProblem.NO_LEADER), "without a leader");
        problems.addAll(ShardCauses.summary(this));
        addList(problems, full, "led by a " + nodes.noun() + " whose disk is full, so new data is refused");
        addList(problems, nodes.otherShards(ShardProblem.UNDER_REPLICATED), "under-replicated");
        List<String> late = shards().stream()
                .flatMap(shard -> catchingUp(shard).stream())
                .distinct()
                .sorted(LabelOrder.INSTANCE)
                .toList();
        if (!late.isEmpty()) {
            problems.add("replicas are catching up on: " + LabelRanges.of(late, RANGES_NAMED));
        }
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
    List<String> catchingUp(ShardStatus shard) {
        return shard.getReplicasList().stream()
                .filter(replica -> replica.getReported()
                        && replica.getFailure().isEmpty()
                        && !replica.getCaughtUp()
                        && isInService(replica.getServerId()))
                .map(replica -> label(replica.getServerId()))
                .sorted(LabelOrder.INSTANCE)
                .toList();
    }

    private static void addList(List<String> problems, List<String> shards, String what) {
        if (!shards.isEmpty()) {
            String named = String.join(", ", shards.subList(0, Math.min(10, shards.size())));
            problems.add(shards.size() + (shards.size() == 1 ? " shard is " : " shards are ") + what + ": " + named
                    + (shards.size() > 10 ? ", ..." : ""));
        }
    }
}
