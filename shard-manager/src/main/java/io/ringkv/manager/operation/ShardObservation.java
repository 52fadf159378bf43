package io.ringkv.manager.operation;

import io.ringkv.common.id.ServerId;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The state of a shard at one instant, according to heartbeats.
 *
 * @param leader the ready leader of the highest term among responsive servers; null if there is none
 * @param replicas of all voters, and of the source and target of the operation
 * @param isContested replicas differ, and the shard must not be copied before it is known which are right
 * @param handicaps why voters that could lead would do it badly
 */
public record ShardObservation(
        @Nullable LeaderObservation leader,
        SortedMap<ServerId, ReplicaObservation> replicas,
        boolean isContested,
        Map<ServerId, Set<LeaderHandicap>> handicaps) {

    /** Keeps a copy. */
    public ShardObservation {
        replicas = Collections.unmodifiableSortedMap(new TreeMap<>(replicas));
        handicaps = Map.copyOf(handicaps);
    }

    int rankAsLeader(ServerId voter) {
        return LeaderHandicap.rank(handicaps.getOrDefault(voter, Set.of()));
    }

    boolean isSlowToLead(ServerId voter) {
        return handicaps.getOrDefault(voter, Set.of()).stream().anyMatch(LeaderHandicap::delaysWrites);
    }

    /** The server's label, or its id if nothing is known of it. */
    String name(@Nullable ServerId server) {
        ReplicaObservation seen = server == null ? null : replicas.get(server);
        return seen == null ? String.valueOf(server) : seen.label();
    }

    /** A new leader serves only when it has applied its whole log: to have the entries is not enough. */
    boolean isFitToLead(ServerId server) {
        ReplicaObservation seen = replicas.get(server);
        return seen != null && seen.isFitToLead();
    }

    boolean isGone(@Nullable ServerId server) {
        ReplicaObservation seen = server == null ? null : replicas.get(server);
        return seen != null && seen.isGone();
    }
}
