package io.ringkv.server.main;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.Readiness;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the manager's verdict on whether this server's shards have their replicas back. Once they have, the server
 * stays ready, because load would make the replicas of all servers lag together. Thread-safe.
 */
final class ReadinessLatch {
    /**
     * Longer than an election and a registration. Managers that stay away must not keep all servers from being ready.
     */
    static final long MANAGER_WAIT_MILLIS = 15_000;

    private final ServerId self;
    private final Supplier<Optional<ShardMap>> maps;
    private final NanoClock clock;
    private volatile Deadline managerWait;
    private volatile @Nullable Readiness verdict;

    ReadinessLatch(ServerId self, Supplier<Optional<ShardMap>> maps, NanoClock clock) {
        this.self = self;
        this.maps = maps;
        this.clock = clock;
        this.managerWait = Deadline.afterMillis(clock, MANAGER_WAIT_MILLIS);
    }

    boolean asks() {
        return !Objects.equals(verdict, Readiness.getDefaultInstance());
    }

    void heardManager() {
        managerWait = Deadline.afterMillis(clock, MANAGER_WAIT_MILLIS);
    }

    void answered(Readiness answer) {
        if (asks()) {
            heardManager();
            verdict = answer;
        }
    }

    /** What is missing, as a sentence; empty if the server is ready. */
    String waitsFor() {
        Readiness latest = verdict;
        boolean decidesAlone = managerWait.isExpired(clock);
        // Only a server that has some replicas may outlive a refusal.
        Optional<ShardMap> map = maps.get().filter(known -> latest == null || hasAReplica(known));
        if (decidesAlone && map.filter(this::lacksNoReplicaOfMine).isPresent()) {
            return "";
        }
        return latest != null
                ? latest.getWaitsFor()
                : "It waits for the manager to confirm that its shards have their replicas";
    }

    private boolean hasAReplica(ShardMap map) {
        return map.shards().stream().anyMatch(shard -> shard.voters().contains(self));
    }

    private boolean lacksNoReplicaOfMine(ShardMap map) {
        return map.shards().stream()
                .allMatch(shard -> shard.voters().contains(self)
                        || shard.voters().stream()
                                        .map(map::server)
                                        .filter(voter -> voter != null && voter.state() != ServerState.REMOVED)
                                        .count()
                                >= map.replicationFactor());
    }
}
