package io.ringkv.manager.placement.plan;

import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ServerEligibility;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.ShardView;
import java.util.Optional;

/**
 * What keeps the planner from proposing for the moment, and passes by itself. While there is any, an empty {@link Plan} does not
 * mean that the cluster is at rest. Pure.
 */
public final class PlanBlockers {

    private PlanBlockers() {}

    /** The first such thing in this view, as a part of a sentence; empty if there is none. */
    public static Optional<String> of(PlacementView view) {
        for (ServerView server : view.servers()) {
            if (ServerEligibility.of(server) == ServerEligibility.RESTING && !server.isInMaintenance()) {
                return Optional.of("server " + server.label() + " " + whyResting(server));
            }
        }
        for (ShardView shard : view.shards()) {
            // Without a majority neither passes by itself.
            if ((shard.isBusy() || shard.leader() == null) && !view.isLost(shard)) {
                return Optional.of(
                        "shard " + shard.shard() + (shard.isBusy() ? " is being changed" : " has no leader"));
            }
        }
        return Optional.empty();
    }

    private static String whyResting(ServerView server) {
        if (server.state() != ServerState.ACTIVE) {
            return "is " + server.state();
        }
        return server.isHeard() ? "is given nothing for a while, as copies to it have failed" : "is not heard just now";
    }
}
