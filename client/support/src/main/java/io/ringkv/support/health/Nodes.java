package io.ringkv.support.health;

import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ServerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reads a cluster's status as nodes: a server and the manager at its client address fail together, and go by the
 * server's label. Pure and immutable.
 */
public final class Nodes {
    private static final int NAMED_MAX = 8;

    private final ClusterStatus status;
    private final ClusterHealth health;
    private final List<ServerStatus> servers;
    private final Set<Long> away = new HashSet<>();
    private final Set<Long> inService = new HashSet<>();
    private final boolean exist;

    /**
     * What the failure of one more process would stop.
     *
     * @param name the label of a node, or of a separate server or manager
     * @param shards how many shards would lose their majority
     * @param managers whether the manager group would lose its majority
     */
    public record Outage(String name, int shards, boolean managers) {
        /** Such as {@code 2 shards and the manager group}. */
        public String text() {
            String data = shards + (shards == 1 ? " shard" : " shards");
            if (!managers) {
                return shards == 0 ? "nothing" : data;
            }
            return (shards == 0 ? "" : data + " and ") + "the manager group";
        }
    }

    public Nodes(ClusterStatus status) {
        this.status = status;
        this.health = ClusterHealth.of(status);
        this.servers = status.getServersList().stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .sorted(Comparator.comparing(Nodes::name))
                .toList();
        this.exist = status.getManagersList().stream()
                .anyMatch(manager -> serverOf(manager).isPresent());
        for (ServerStatus server : servers) {
            if (ClusterHealth.isInService(server)) {
                inService.add(server.getServer().getServerId());
            } else if (exist) {
                away.add(server.getServer().getServerId());
            }
        }
    }

    /**
     * Whether the cluster has nodes. All its servers are then called nodes, because one whose manager has been replaced
     * looks like a separate server.
     */
    public boolean exist() {
        return exist;
    }

    /** {@code node} or {@code server}. */
    public String noun() {
        return exist ? "node" : "server";
    }

    /** What the lack of a manager leader means. The nodes whose managers are missing also hold replicas. */
    public String withoutManagerLeader() {
        return (exist ? "shards without a majority of their nodes stop, and" : "reads and writes continue, but")
                + " nothing is repaired";
    }

    /** The manager of a node. Of two at its address, the one that answers. */
    public Optional<ManagerStatus> managerOf(ServerStatus server) {
        return status.getManagersList().stream()
                .filter(manager -> manager.getManager()
                                .getClientAddress()
                                .equals(server.getServer().getClientAddress())
                        && serverOf(manager).filter(server::equals).isPresent())
                .max(Comparator.comparing(ManagerStatus::getReachable));
    }

    /** The server of a node. Of two at its address, the one in service. */
    public Optional<ServerStatus> serverOf(ManagerStatus manager) {
        String address = manager.getManager().getClientAddress();
        return servers.stream()
                .filter(server -> !address.isEmpty()
                        && server.getServer().getClientAddress().equals(address))
                .max(Comparator.comparing(ClusterHealth::isInService));
    }

    /** The name of a manager's node, or the label of a separate manager. */
    public String nameOf(ManagerStatus manager) {
        return serverOf(manager).map(Nodes::name).orElse(manager.getManager().getLabel());
    }

    /** The names of the members that do not answer, other than those of nodes that are out of service. */
    public List<String> otherUnreachableManagers() {
        return status.getManagersList().stream()
                .filter(manager -> health.has(manager, ManagerProblem.UNREACHABLE) && !isAway(manager))
                .map(this::nameOf)
                .toList();
    }

    /** Whether a manager belongs to a node that is out of service. */
    public boolean isAway(ManagerStatus manager) {
        return serverOf(manager)
                .filter(server -> away.contains(server.getServer().getServerId()))
                .isPresent();
    }

    /**
     * Like {@link ClusterHealth#shards}, without the shards that lack only the replicas of nodes that are out of
     * service.
     */
    public List<String> otherShards(ShardProblem... problems) {
        Set<String> explained = status.getShardsList().stream()
                .filter(this::lacksOnlyNodes)
                .map(shard -> Integer.toString(shard.getRecord().getShard()))
                .collect(Collectors.toSet());
        return health.shards(problems).stream()
                .filter(shard -> !explained.contains(shard))
                .toList();
    }

    private boolean lacksOnlyNodes(ShardStatus shard) {
        long missing = replicasAway(shard);
        // A replica beyond the replication factor is the replacement, which may still be catching up.
        return missing > 0 && shard.getHealthyReplicas() + missing >= status.getReplicationFactor();
    }

    private long replicasAway(ShardStatus shard) {
        return shard.getRecord().getReplicasList().stream()
                .filter(replica -> away.contains(replica.getServerId()))
                .count();
    }

    /**
     * One sentence about all nodes that are out of service, and what the cluster lacks without them; empty if there is
     * none.
     */
    public Optional<String> absence() {
        Map<String, List<String>> byState = new TreeMap<>();
        servers.stream()
                .filter(server -> exist && health.has(server, ServerProblem.OUT_OF_SERVICE))
                .forEach(server -> byState.computeIfAbsent(
                                server.getServer().getState().name().replace("SERVER_STATE_", ""),
                                state -> new ArrayList<>())
                        .add(name(server)));
        if (byState.isEmpty()) {
            return Optional.empty();
        }
        String states = byState.entrySet().stream()
                .map(each -> each.getValue().size() == 1
                        ? "node " + each.getValue().get(0) + " is " + each.getKey()
                        : "nodes " + ListText.firstOf(each.getValue(), NAMED_MAX) + " are " + each.getKey())
                .collect(Collectors.joining(" and "));
        List<String> effects = status.getComplete() ? effectsOfAbsence() : List.of();
        return Optional.of(states + (effects.isEmpty() ? "" : ", so " + String.join(" and ", effects)));
    }

    private List<String> effectsOfAbsence() {
        List<String> effects = new ArrayList<>();
        long shards = status.getShardsList().stream()
                .filter(shard -> replicasAway(shard) > 0 && health.has(shard, ShardProblem.UNDER_REPLICATED))
                .count();
        if (shards > 0) {
            effects.add(shards + (shards == 1 ? " shard is" : " shards are") + " under-replicated");
        }
        if (status.getManagersList().stream()
                .anyMatch(manager -> health.has(manager, ManagerProblem.UNREACHABLE) && isAway(manager))) {
            effects.add(answeringMembers().count() + " of " + health.managerGroupSize() + " managers answer");
        }
        return effects;
    }

    /**
     * What would stop with each server that is not removed, and with each separate manager that answers. It is empty
     * without a manager leader, because only that has current reports.
     */
    public List<Outage> outages() {
        if (!status.getComplete()) {
            return List.of();
        }
        Map<Long, Integer> shards = new TreeMap<>();
        for (ShardStatus shard : status.getShardsList()) {
            if (shard.getHealthyReplicas() == ClusterHealth.voters(shard) / 2 + 1) {
                shard.getReplicasList().stream()
                        .filter(replica -> inService.contains(replica.getServerId())
                                && replica.getCaughtUp()
                                && replica.getFailure().isEmpty())
                        .forEach(replica -> shards.merge(replica.getServerId(), 1, Integer::sum));
            }
        }
        List<ManagerStatus> needed = answeringMembers().count() > health.managerGroupSize() / 2 + 1
                ? List.of()
                : answeringMembers().toList();
        Set<ServerStatus> hosts =
                needed.stream().flatMap(manager -> serverOf(manager).stream()).collect(Collectors.toSet());
        return Stream.concat(
                        servers.stream()
                                .map(server -> new Outage(
                                        name(server),
                                        shards.getOrDefault(server.getServer().getServerId(), 0),
                                        hosts.contains(server))),
                        needed.stream()
                                .filter(manager -> serverOf(manager).isEmpty())
                                .map(manager -> new Outage(nameOf(manager), 0, true)))
                .toList();
    }

    /** The {@link #outages} by name. */
    public Map<String, Outage> outagesByName() {
        return outages().stream().collect(Collectors.toMap(Outage::name, outage -> outage, (first, second) -> first));
    }

    /** Whether a manager leads, and the failure of any one process would stop nothing. */
    public boolean surviveNextFailure() {
        return status.getComplete() && outages().stream().noneMatch(Nodes::stopsSomething);
    }

    /** Says what the next failure would stop, such as {@code the failure of kv1 or kv2 would stop 2 shards}. */
    public String nextFailure() {
        if (!status.getComplete()) {
            return "what the next failure would stop is unknown without a manager leader";
        }
        Map<String, List<String>> byEffect = new LinkedHashMap<>();
        outages().stream()
                .filter(Nodes::stopsSomething)
                .sorted(Comparator.comparing(Outage::shards).reversed())
                .forEach(outage -> byEffect.computeIfAbsent(outage.text(), text -> new ArrayList<>())
                        .add(outage.name()));
        if (byEffect.isEmpty()) {
            return "the failure of any one " + noun() + " would stop nothing";
        }
        List<String> parts = byEffect.entrySet().stream()
                .map(each -> "the failure of " + anyOf(each.getValue()) + " would stop " + each.getKey())
                .toList();
        return ListText.firstOf(parts, NAMED_MAX);
    }

    private static String anyOf(List<String> names) {
        return names.size() <= 2 ? String.join(" or ", names) : "any of " + ListText.firstOf(names, NAMED_MAX);
    }

    private static boolean stopsSomething(Outage outage) {
        return outage.shards() > 0 || outage.managers();
    }

    private Stream<ManagerStatus> answeringMembers() {
        return status.getManagersList().stream()
                .filter(manager -> !manager.getStandby() && !health.has(manager, ManagerProblem.UNREACHABLE));
    }

    private static String name(ServerStatus server) {
        return server.getServer().getLabel();
    }
}
