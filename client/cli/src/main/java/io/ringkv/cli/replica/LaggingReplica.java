package io.ringkv.cli.replica;

import io.ringkv.cli.status.view.ClusterView;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A replica that does not keep up with its shard, or is not known to.
 *
 * @param entriesBehind committed log entries that it had not applied at its last report; null if it has not reported
 * @param laggingMillis null if it lacks nothing, or the manager does not say
 */
record LaggingReplica(
        int shard,
        String server,
        @Nullable Long entriesBehind,
        @Nullable Long laggingMillis,
        String cause) {

    /** The lagging replicas of a complete status, in the order of their shards. */
    static List<LaggingReplica> of(ClusterView view) {
        List<LaggingReplica> lagging = new ArrayList<>();
        for (ShardStatus shard : view.shards()) {
            for (ReplicaStatus replica : shard.getReplicasList()) {
                cause(view, replica).ifPresent(cause -> lagging.add(of(view, shard, replica, cause)));
            }
            if (shard.hasJoining()) {
                lagging.add(of(view, shard, shard.getJoining(), "joining"));
            }
        }
        return lagging;
    }

    private static LaggingReplica of(ClusterView view, ShardStatus shard, ReplicaStatus replica, String cause) {
        // The leader's index, unless the shard has none or its report is the older one.
        long committed = shard.getReplicasList().stream()
                .mapToLong(ReplicaStatus::getCommitIndex)
                .max()
                .orElse(0);
        return new LaggingReplica(
                shard.getRecord().getShard(),
                view.label(replica.getServerId()),
                replica.getReported() ? Long.valueOf(Math.max(0, committed - replica.getAppliedIndex())) : null,
                replica.hasLaggingMillis() ? Long.valueOf(replica.getLaggingMillis()) : null,
                cause);
    }

    private static Optional<String> cause(ClusterView view, ReplicaStatus replica) {
        if (!view.isInService(replica.getServerId())) {
            return Optional.of("server is "
                    + ClusterView.state(
                            view.server(replica.getServerId()).getServer().getState()));
        }
        if (!replica.getReported()) {
            return Optional.of("not reported");
        }
        if (!replica.getFailure().isEmpty()) {
            return Optional.of("failed: " + replica.getFailure());
        }
        return replica.getCaughtUp() ? Optional.empty() : Optional.of("catching up");
    }
}
