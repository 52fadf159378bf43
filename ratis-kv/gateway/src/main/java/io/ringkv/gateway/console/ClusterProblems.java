package io.ringkv.gateway.console;

import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Summarizes what is wrong with a cluster, in one short line for each kind of problem, the worst first. The summary is
 * empty only if {@code ringkv status} finds no problem either. Pure.
 */
final class ClusterProblems {
    private static final int NAMED_MAX = 8;

    private final List<String> problems = new ArrayList<>();

    private ClusterProblems() {}

    static List<String> of(ClusterStatus status) {
        ClusterProblems found = new ClusterProblems();
        List<ServerStatus> servers = status.getServersList().stream()
                .filter(server -> server.getServer().getState() != ServerState.SERVER_STATE_REMOVED)
                .toList();
        found.add(
                "processes that report lost writes",
                Stream.concat(
                        servers(servers, server -> server.getVitals().getLossesCount() > 0),
                        managers(status.getManagersList(), manager -> manager.getLossesCount() > 0)));
        if (status.getComplete()) {
            found.addShards(status);
            found.addManagers(status);
        } else {
            found.problems.add("no manager leads: reads and writes continue, but nothing is repaired");
        }
        for (ServerState state : ServerState.values()) {
            found.add(
                    "servers " + state.name().replace("SERVER_STATE_", "").toLowerCase(Locale.ROOT),
                    servers(
                            servers,
                            server -> !isInService(server) && server.getServer().getState() == state));
        }
        found.add("servers with a full disk", servers(servers, ServerStatus::getReadOnly));
        return found.problems;
    }

    static boolean isInService(ServerStatus server) {
        ServerState state = server.getServer().getState();
        return state == ServerState.SERVER_STATE_ACTIVE || state == ServerState.SERVER_STATE_DRAINING;
    }

    static String stateOf(ServerStatus server) {
        return server.getServer().getState().name().replace("SERVER_STATE_", "");
    }

    private void addShards(ClusterStatus status) {
        if (!status.getPlaced()) {
            problems.add(
                    "the shards are not placed yet; the cluster expects " + status.getExpectedServers() + " servers");
        }
        add(
                "shards whose replicas differ",
                status.getDisagreementsList().stream().map(each -> Integer.toString(each.getShard())));
        add("shards closed for a restore", shards(status, ShardStatus::getRestoring));
        add("shards without a leader", shards(status, shard -> shard.getLeader() == 0));
        add(
                "shards with a replica that is down, missing or behind",
                shards(
                        status,
                        shard -> shard.getHealthyReplicas() < status.getReplicationFactor()
                                || shard.getReplicasList().stream().anyMatch(replica -> !replica.getCaughtUp())));
    }

    private void addManagers(ClusterStatus status) {
        List<ManagerStatus> members = status.getManagersList().stream()
                .filter(manager -> !manager.getStandby())
                .toList();
        if (status.getManagerBehind()) {
            problems.add("the managers' log is older than the servers' shard map, so nothing is repaired");
        }
        if (members.size() < status.getManagersWanted()) {
            problems.add("the manager group has " + members.size() + " of " + status.getManagersWanted() + " members");
        }
        add("managers unreachable", managers(members, manager -> !manager.getReachable() && !manager.getLeader()));
        add("managers whose state differs", managers(members, manager -> manager.getDivergedIndex() > 0));
    }

    private void add(String problem, Stream<String> affected) {
        List<String> names = affected.toList();
        if (!names.isEmpty()) {
            String more = names.size() > NAMED_MAX ? " and " + (names.size() - NAMED_MAX) + " more" : "";
            problems.add(names.stream().limit(NAMED_MAX).collect(Collectors.joining(", ", problem + ": ", more)));
        }
    }

    private static Stream<String> servers(List<ServerStatus> all, Predicate<ServerStatus> test) {
        return all.stream().filter(test).map(server -> server.getServer().getLabel());
    }

    private static Stream<String> managers(List<ManagerStatus> all, Predicate<ManagerStatus> test) {
        return all.stream().filter(test).map(manager -> manager.getManager().getLabel());
    }

    private static Stream<String> shards(ClusterStatus status, Predicate<ShardStatus> test) {
        return status.getShardsList().stream()
                .filter(test)
                .map(shard -> Integer.toString(shard.getRecord().getShard()));
    }
}
