package io.ringkv.cli.doctor;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.support.health.Nodes;
import java.util.ArrayList;
import java.util.List;

/**
 * Rewrites the findings about servers and managers for a cluster of nodes, so that one dead host is one finding. Pure.
 */
final class NodeChecks {
    static final String NODES = "nodes";

    /** The name of the same check among separate processes, and in JSON, where programs select it. */
    static final String SERVERS = "servers";

    private NodeChecks() {}

    static List<DoctorFinding> merge(ClusterView view, List<DoctorFinding> findings) {
        Nodes nodes = view.nodes();
        if (!nodes.exist() || !view.status().getComplete()) {
            return findings;
        }
        ServerStatus away = view.servers().stream()
                .filter(server -> !ClusterHealth.isInService(server)
                        && server.getServer().getState() != ServerState.SERVER_STATE_JOINING)
                .findFirst()
                .orElse(null);
        List<DoctorFinding> merged = new ArrayList<>();
        for (DoctorFinding finding : findings) {
            if (finding.check().equals(NODES)) {
                merged.addAll(away == null ? List.of(finding, nextFailure(nodes)) : List.of(absence(nodes, away)));
            } else if (away == null || !followsFromAbsence(view, finding)) {
                merged.add(finding);
            }
        }
        return merged;
    }

    private static boolean followsFromAbsence(ClusterView view, DoctorFinding finding) {
        if (finding.severity() != DoctorFinding.Severity.WARNING) {
            return false;
        }
        if (finding.check().equals("managers")) {
            return !view.health().managers(ManagerProblem.UNREACHABLE).isEmpty()
                    && view.nodes().otherUnreachableManagers().isEmpty();
        }
        return finding.check().equals("replication")
                && view.nodes().otherShards(ShardProblem.UNDER_REPLICATED).isEmpty();
    }

    private static DoctorFinding absence(Nodes nodes, ServerStatus away) {
        String name = away.getServer().getLabel();
        return DoctorFinding.failure(
                NODES,
                nodes.absence().orElseThrow(),
                "Now " + nodes.nextFailure() + ".",
                "Restart " + name + ", or add a node with ringkv node --join HOST, which takes over its work. If it"
                        + " will not return, run ringkv node remove " + name + " --force.");
    }

    private static DoctorFinding nextFailure(Nodes nodes) {
        return nodes.surviveNextFailure()
                ? DoctorFinding.ok("next failure", nodes.nextFailure())
                : DoctorFinding.warning(
                        "next failure",
                        nodes.nextFailure(),
                        "A stopped shard serves no reads or writes. Without the manager group, nothing is repaired or changed.",
                        "To survive a failure, a cluster needs three healthy nodes and a replication factor of 3.");
    }
}
