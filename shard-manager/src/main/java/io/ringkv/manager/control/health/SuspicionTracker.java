package io.ringkv.manager.control.health;

import io.ringkv.common.id.ServerId;
import io.ringkv.manager.liveness.Liveness;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.ServerSuspicion;
import io.ringkv.rpc.SuspicionReport;
import io.ringkv.rpc.Witness;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Compares the servers' reports about each other with the heartbeats that the manager receives, and diagnoses the
 * fault. Pure; one instance describes one instant.
 */
public final class SuspicionTracker {

    private final ClusterState state;
    private final LivenessDetector detector;
    private final PeerReports peerReports;

    SuspicionTracker(ClusterState state, LivenessDetector detector, PeerReports peerReports) {
        this.state = state;
        this.detector = detector;
        this.peerReports = peerReports;
    }

    /**
     * Whether a server sends no heartbeats although other servers can reach it. The fault is then on its link to the
     * manager, and replacing its replicas would be a needless cost.
     */
    public boolean isOnlyCutOff(ServerId server) {
        return !detector.isHeard(server)
                && !peerReports.reachableReportsOf(server).isEmpty();
    }

    /** Whether probes of a server still reach others. A process sends none until the shard map lists its addresses. */
    public boolean probesOthers(ServerId server) {
        return peerReports.probing().contains(server);
    }

    /** Human-readable notices about servers with connectivity problems. */
    List<String> notices() {
        List<String> notices = new ArrayList<>();
        for (RegisteredServer server : state.servers().values()) {
            if (server.isPresent() && isRemarkable(server.record().id())) {
                notices.add(verdict(server));
            }
        }
        return notices;
    }

    private boolean isRemarkable(ServerId server) {
        boolean isHeard = detector.isHeard(server);
        return isHeard
                ? !peerReports.unreachableReportsOf(server).isEmpty()
                : detector.judge(server) != Liveness.HEARD && isOnlyCutOff(server);
    }

    /** The full report on all servers. */
    public SuspicionReport report() {
        SuspicionReport.Builder report = SuspicionReport.newBuilder();
        for (RegisteredServer server : state.servers().values()) {
            if (server.isPresent()) {
                report.addServers(describe(server));
            }
        }
        return report.build();
    }

    private ServerSuspicion describe(RegisteredServer server) {
        ServerId id = server.record().id();
        ServerSuspicion.Builder suspicion = ServerSuspicion.newBuilder()
                .setServer(server.record().label())
                .setHeard(detector.isHeard(id))
                .setVerdict(verdict(server));
        Long age = detector.heartbeatAgeMillis(id);
        if (age != null) {
            suspicion.setHeartbeatAgeMillis(age);
        }
        peerReports
                .unreachableReportsOf(id)
                .forEach((witness, unreachableReport) -> suspicion.addAccusers(Witness.newBuilder()
                        .setServer(label(witness))
                        .setShards(unreachableReport.shards())
                        .setSilentMillis(unreachableReport.silentMillis())
                        .setProbed(unreachableReport.probed())
                        .setReached(unreachableReport.reached())));
        peerReports
                .reachableReportsOf(id)
                .forEach((witness, reachableReport) -> suspicion.addVouchers(Witness.newBuilder()
                        .setServer(label(witness))
                        .setShards(reachableReport.shards())
                        .setProbed(reachableReport.probed())));
        return suspicion.build();
    }

    private String verdict(RegisteredServer server) {
        ServerId id = server.record().id();
        String label = server.record().label();
        boolean isReportedUnreachable = !peerReports.unreachableReportsOf(id).isEmpty();
        boolean isReportedReachable = !peerReports.reachableReportsOf(id).isEmpty();
        if (detector.isHeard(id)) {
            if (!isReportedUnreachable) {
                return "Server " + label + " is sending heartbeats.";
            }
            return "Server " + label + " is sending heartbeats, but does not answer "
                    + labels(peerReports.unreachableReportsOf(id).keySet())
                    + (isReportedReachable
                            ? ", while "
                                    + labels(peerReports.reachableReportsOf(id).keySet())
                                    + " can reach it: a link between servers is broken, perhaps in one direction only."
                            : ": it can send but cannot be reached, or it has stopped serving.")
                    + oneWay(id);
        }
        if (isReportedReachable) {
            return "Server " + label + " cannot reach the manager, but is running: "
                    + labels(peerReports.reachableReportsOf(id).keySet())
                    + " can reach it. It is not declared DOWN; repair the link between the server and the manager.";
        }
        return isReportedUnreachable
                ? "Server " + label + " is not sending heartbeats, and "
                        + labels(peerReports.unreachableReportsOf(id).keySet()) + " cannot reach it either."
                : "Server " + label + " is not sending heartbeats, and no other server reports on it.";
    }

    /** Names links on which a server reaches another that does not reach it. */
    private String oneWay(ServerId server) {
        List<ServerId> reached = peerReports.unreachableReportsOf(server).entrySet().stream()
                .filter(reporter -> reporter.getValue().reached())
                .map(Map.Entry::getKey)
                .toList();
        return reached.isEmpty()
                ? ""
                : " It can reach " + labels(reached) + " itself, so that fault is in one direction only.";
    }

    private String labels(Iterable<ServerId> servers) {
        List<String> labels = new ArrayList<>();
        servers.forEach(server -> labels.add(label(server)));
        return labels.stream().sorted().collect(Collectors.joining(", "));
    }

    private String label(ServerId server) {
        return state.labelOf(server);
    }
}
