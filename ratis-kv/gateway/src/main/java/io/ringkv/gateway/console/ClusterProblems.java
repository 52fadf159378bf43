package io.ringkv.gateway.console;

import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ClusterProblem;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ServerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.text.ListText;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.support.health.Nodes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Summarizes what is wrong with a cluster, in one short line for each kind of problem, the worst first. The summary is
 * empty only if {@code ringkv status} finds no problem either. Pure.
 */
final class ClusterProblems {
    private static final int NAMED_MAX = 8;

    private final List<String> problems = new ArrayList<>();

    private final Nodes nodes;

    private ClusterProblems(Nodes nodes) {
        this.nodes = nodes;
    }

    static List<String> of(ClusterStatus status) {
        Nodes nodes = new Nodes(status);
        ClusterProblems found = new ClusterProblems(nodes);
        ClusterHealth health = ClusterHealth.of(status);
        List<String> reporting = new ArrayList<>(health.servers(ServerProblem.LOST_WRITES));
        reporting.addAll(health.managers(ManagerProblem.LOST_WRITES));
        found.add("processes that report lost writes", reporting);
        ClusterConflict.reportedIn(status).ifPresent(found.problems::add);
        nodes.absence().ifPresent(found.problems::add);
        if (!health.has(ClusterProblem.NO_MANAGER_LEADER)) {
            found.addShards(status, health);
            found.addManagers(status, health);
        } else {
            found.problems.add("no manager leads: " + nodes.withoutManagerLeader());
        }
        for (ServerState state : ServerState.values()) {
            found.add(
                    "servers " + state.name().replace("SERVER_STATE_", "").toLowerCase(Locale.ROOT),
                    status.getServersList().stream()
                            .filter(server -> !nodes.exist()
                                    && health.has(server, ServerProblem.OUT_OF_SERVICE)
                                    && server.getServer().getState() == state)
                            .map(server -> server.getServer().getLabel())
                            .toList());
        }
        found.add(nodes.noun() + "s with a full disk", health.servers(ServerProblem.DISK_FULL));
        found.add(nodes.noun() + "s that are starting", health.servers(ServerProblem.STARTING));
        return found.problems;
    }

    static String stateOf(ServerStatus server) {
        return server.getServer().getState().name().replace("SERVER_STATE_", "");
    }

    private void addShards(ClusterStatus status, ClusterHealth health) {
        if (health.has(ClusterProblem.NOT_PLACED)) {
            problems.add("the shards are not placed yet; the cluster expects " + status.getExpectedServers() + " "
                    + nodes.noun() + "s");
        }
        if (health.has(ClusterProblem.MIGRATING)) {
            problems.add("the data of an older release is being migrated");
        }
        add(
                "shards whose replicas differ",
                status.getDisagreementsList().stream()
                        .map(each -> Integer.toString(each.getShard()))
                        .toList());
        add("shards closed for a restore", health.shards(ShardProblem.RESTORING));
        add("shards without a leader", health.shards(ShardProblem.NO_LEADER));
        add(
                "shards with a replica that is down, missing or behind",
                nodes.otherShards(ShardProblem.UNDER_REPLICATED, ShardProblem.UNHEALTHY_REPLICA));
    }

    private void addManagers(ClusterStatus status, ClusterHealth health) {
        if (health.has(ClusterProblem.MANAGER_LOG_BEHIND)) {
            problems.add("the managers' log is older than the servers' shard map, so nothing is repaired");
        }
        if (health.has(ClusterProblem.TOO_FEW_MANAGERS)) {
            problems.add("the manager group has " + health.managerGroupSize() + " of " + status.getManagersWanted()
                    + " members");
        }
        add("managers unreachable", nodes.otherUnreachableManagers());
        add("managers whose state differs", health.managers(ManagerProblem.DIVERGED));
    }

    private void add(String problem, List<String> names) {
        if (!names.isEmpty()) {
            problems.add(problem + ": " + ListText.firstOf(names, NAMED_MAX));
        }
    }
}
