package io.ringkv.manager.placement;

import static com.google.common.base.Preconditions.checkArgument;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * The planner's input at one instant: the replicated state, server liveness and the servers' reports. Immutable.
 *
 * @param servers all servers that are registered or hold a replica, in ascending order of their ids
 * @param shards all shards, in ascending order of their ids
 * @param replicationFactor wanted voters per shard
 * @param tolerances thresholds within which nothing is changed
 */
public record PlacementView(
        List<ServerView> servers, List<ShardView> shards, int replicationFactor, PlacementTolerances tolerances) {

    /**
     * Sorts servers and shards, so that the order given does not matter.
     *
     * @throws IllegalArgumentException if a server or shard is given twice, a shard or its operation names an unknown
     *     server, or the replication factor is out of bounds
     */
    public PlacementView {
        if (replicationFactor < 1 || replicationFactor > Limits.MAX_REPLICATION_FACTOR) {
            throw new IllegalArgumentException("replication factor: " + replicationFactor + " (expected: 1 to "
                    + Limits.MAX_REPLICATION_FACTOR + ")");
        }
        Objects.requireNonNull(tolerances, "tolerances");
        servers = servers.stream()
                .sorted(Comparator.comparing(ServerView::server))
                .toList();
        shards = shards.stream().sorted(Comparator.comparing(ShardView::shard)).toList();
        Set<ServerId> known = new HashSet<>();
        for (ServerView server : servers) {
            checkArgument(known.add(server.server()), "server %s is given twice", server.server());
        }
        Set<ShardId> seen = new HashSet<>();
        for (ShardView shard : shards) {
            checkArgument(seen.add(shard.shard()), "shard %s is given twice", shard.shard());
            for (ServerId voter : shard.expectedVoters()) {
                requireKnown(known, shard, voter);
            }
            for (ServerId voter : shard.voters()) {
                requireKnown(known, shard, voter);
            }
        }
    }

    private static void requireKnown(Set<ServerId> known, ShardView shard, ServerId voter) {
        checkArgument(known.contains(voter), "server %s of shard %s is not in the view", voter, shard.shard());
    }

    /**
     * Whether so many voters are lost that the shard cannot change until one returns or an operator recovers it. Counts
     * voters on dead servers and failed replicas on live ones; in a shard without a leader, failed replicas count
     * immediately.
     */
    public boolean isLost(ShardView shard) {
        Set<ServerId> gone = new HashSet<>(shard.faults().failed());
        if (shard.leader() == null) {
            gone.addAll(shard.faults().unfitToLead());
        }
        servers.stream()
                .filter(server -> ServerEligibility.of(server) == ServerEligibility.DEAD)
                .forEach(server -> gone.add(server.server()));
        return 2L * shard.voters().stream().filter(gone::contains).count()
                >= shard.voters().size();
    }

    /** The same instant with other servers. */
    public PlacementView withServers(List<ServerView> newServers) {
        return new PlacementView(newServers, shards, replicationFactor, tolerances);
    }

    /** The same instant with other shards. */
    public PlacementView withShards(List<ShardView> newShards) {
        return new PlacementView(servers, newShards, replicationFactor, tolerances);
    }

    /** The same instant with another number of wanted voters. */
    public PlacementView withReplicationFactor(int newReplicationFactor) {
        return new PlacementView(servers, shards, newReplicationFactor, tolerances);
    }
}
