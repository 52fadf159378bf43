package io.ringkv.common.health;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ClusterSummary;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Describes addresses that should lead to one cluster, but lead to several. */
public final class ClusterConflict {
    public static final String ADVICE =
            "No data was changed. If the clusters are meant to be separate, correct --peers, --join or"
                    + " --endpoints. Otherwise keep one: copy what you need from the others with ringkv export and ringkv import, each with a"
                    + " single endpoint. Then stop all their nodes, move their data directories away, and start them again";

    private ClusterConflict() {}

    /** Says where each cluster is, and how much data it has. */
    public static String describe(List<ClusterSummary> clusters) {
        return clusters.stream()
                .map(cluster -> IdMessages.clusterId(cluster.getClusterId()) + " at "
                        + String.join(", ", cluster.getAddressesList()) + " has "
                        + (cluster.hasKeys() ? cluster.getKeys() : "an unknown number of")
                        + (cluster.getKeys() == 1 ? " key" : " keys"))
                .collect(Collectors.joining("; "));
    }

    /** The error of a client or process whose addresses lead to these clusters. */
    public static RingKvException failure(ErrorCode code, String addresses, List<ClusterSummary> clusters) {
        return RingKvException.builder(code)
                .sentence(addresses + " lead to different clusters: " + describe(clusters))
                .advice(ADVICE)
                .build();
    }

    /** The conflict that the first server in service reports, if any does. */
    public static Optional<String> reportedIn(ClusterStatus status) {
        return status.getServersList().stream()
                .filter(server ->
                        ClusterHealth.isInService(server) && server.getVitals().getConflictingClustersCount() > 0)
                .findFirst()
                .map(server ->
                        "--peers or --join of " + server.getServer().getLabel() + " leads to different clusters: "
                                + describe(server.getVitals().getConflictingClustersList()));
    }
}
