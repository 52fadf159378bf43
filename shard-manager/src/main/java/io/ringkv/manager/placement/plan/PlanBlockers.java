package io.ringkv.manager.placement.plan;

import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ServerEligibility;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.ShardView;
import java.util.Optional;

/**
 * Finds temporary conditions that hold back planning: a server that cannot take replicas right now, a shard that is
 * being changed, or a shard without a leader. While one exists, an empty {@link Plan} does not mean that the cluster is
 * balanced. Pure.
 */
public final class PlanBlockers {

    private PlanBlockers() {}

    /** The first such thing in this view, as a part of a sentence; empty if there is none. */
    public static Optional<String> of(PlacementView view) {
        for (ServerView server : view.servers()) {
            if (ServerEligibility.of(server) == ServerEligibility.UNAVAILABLE && !server.isInMaintenance()) {
                return Optional.of("server " + server.label() + " " + whyUnavailable(server));
            }
        }
        for (ShardView shard : view.shards()) {
            // Without a majority, neither condition is temporary.
            if ((shard.isBusy() || shard.leader() == null) && !view.isLost(shard)) {
                return Optional.of(
                        "shard " + shard.shard() + (shard.isBusy() ? " is being changed" : " has no leader"));
            }
        }
        return Optional.empty();
    }

    private static String whyUnavailable(ServerView server) {
        if (server.state() != ServerState.ACTIVE) {
            return "is " + server.state();
        }
        return server.isHeard()
                ? "temporarily receives no replicas because copies to it have failed"
                : "is not sending heartbeats";
    }
}
