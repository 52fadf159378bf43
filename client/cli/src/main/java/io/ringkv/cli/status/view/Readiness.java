package io.ringkv.cli.status.view;

import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ClusterProblem;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ServerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.support.health.Nodes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Lists why a cluster is not ready. Pure.
 *
 * <p>Ready means: a manager leads, the shards are placed, each has a leader and its full number of healthy replicas,
 * none is closed for a restore or known to have replicas that differ without a majority, and no server is missing.
 */
public record Readiness(ClusterView view, ClusterStatus status, ClusterHealth health, Nodes nodes) {
    private static final int RANGES_NAMED = 8;

    /** The reasons why the cluster is not ready, most important first; empty if it is ready. */
    public static List<String> problems(ClusterView view) {
        return new Readiness(view, view.status(), view.health(), view.nodes()).list();
    }

    private List<String> list() {
        List<String> problems = new ArrayList<>(ReportedLoss.problems(view));
        ClusterConflict.reportedIn(status)
                .ifPresent(conflict -> problems.add(conflict + "; ringkv doctor says what to do"));
        if (health.has(ClusterProblem.NO_MANAGER_LEADER)) {
            problems.add("no manager leader answers: " + nodes.withoutManagerLeader()
                    + ", and sizes and health are unknown. Start the "
                    + (nodes.exist() ? "nodes" : "managers")
                    + "; if a majority is lost for good, see ringkv manager recover --help");
        }
        if (health.has(ClusterProblem.NOT_PLACED)) {
            problems.add("the shards are not placed yet: " + view.servers().size() + " of "
                    + status.getExpectedServers() + " expected " + nodes.noun() + "s have joined");
        }
        if (health.has(ClusterProblem.MIGRATING)) {
            problems.add(
                    "the data of an older release is being migrated, and each shard refuses requests until it is done");
        }
        nodes.absence().ifPresent(problems::add);
        for (ManagerStatus manager : view.members()) {
            if (health.has(manager, ManagerProblem.UNREACHABLE) && status.getComplete() && !nodes.isAway(manager)) {
                problems.add(describe(manager) + " is " + (manager.getDown() ? "DOWN" : "not reachable"));
            }
        }
        view.members().stream()
                .filter(manager -> health.has(manager, ManagerProblem.DIVERGED))
                .forEach(manager -> problems.add(describe(manager)
                        + " has a different state than the leader after log entry " + manager.getDivergedIndex()));
        if (health.has(ClusterProblem.TOO_FEW_MANAGERS)) {
            problems.add("the manager group has " + view.members().size() + " of " + status.getManagersWanted()
                    + " members");
        }
        Map<String, List<String>> unwanted = new TreeMap<>();
        for (ServerStatus server : view.servers()) {
            if (!nodes.exist() && health.has(server, ServerProblem.OUT_OF_SERVICE)) {
                unwanted.computeIfAbsent(ClusterView.state(server.getServer().getState()), state -> new ArrayList<>())
                        .add(server.getServer().getLabel());
            }
        }
        unwanted.forEach((state, labels) -> problems.add(
                labels.size() == 1
                        ? "server " + labels.get(0) + " is " + state
                        : labels.size() + " servers are " + state + ": " + LabelRanges.of(labels, RANGES_NAMED)));
        health.servers(ServerProblem.STARTING).forEach(label -> problems.add(label + " is still starting"));
        addShardProblems(problems);
        return problems;
    }

    private String describe(ManagerStatus manager) {
        return (nodes.serverOf(manager).isPresent() ? "the manager of node " : "manager ") + nodes.nameOf(manager);
    }

    private void addShardProblems(List<String> problems) {
        if (health.has(ClusterProblem.NO_MANAGER_LEADER)) {
            return; // only the manager leader has current reports of all shards
        }
        List<String> full = view.shards().stream()
                .filter(shard -> health.has(view.server(shard.getLeader()), ServerProblem.DISK_FULL))
                .map(shard -> Integer.toString(shard.getRecord().getShard()))
                .toList();
        List<String> disagreeing = status.getDisagreementsList().stream()
                .map(disagreement -> Integer.toString(disagreement.getShard()))
                .toList();
        addList(problems, disagreeing, "without a majority of replicas that agree");
        addList(problems, view.closedShards(), "closed until the node or command with --restore has finished");
        addList(problems, health.shards(ShardProblem.NO_LEADER), "without a leader");
        problems.addAll(ShardCauses.summary(view));
        addList(problems, full, "led by a " + nodes.noun() + " whose disk is full, so new data is refused");
        addList(problems, nodes.otherShards(ShardProblem.UNDER_REPLICATED), "under-replicated");
        List<String> late = view.shards().stream()
                .flatMap(shard -> view.catchingUp(shard).stream())
                .distinct()
                .sorted(LabelOrder.INSTANCE)
                .toList();
        if (!late.isEmpty()) {
            problems.add("replicas are catching up on: " + LabelRanges.of(late, RANGES_NAMED));
        }
    }

    private static void addList(List<String> problems, List<String> shards, String what) {
        if (!shards.isEmpty()) {
            String named = String.join(", ", shards.subList(0, Math.min(10, shards.size())));
            problems.add(shards.size() + (shards.size() == 1 ? " shard is " : " shards are ") + what + ": " + named
                    + (shards.size() > 10 ? ", ..." : ""));
        }
    }
}
