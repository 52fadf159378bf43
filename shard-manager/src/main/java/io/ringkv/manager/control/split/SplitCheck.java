package io.ringkv.manager.control.split;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.migration.Migration;
import io.ringkv.common.ring.Token;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.control.reconcile.PlacementViews;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.Split;
import io.ringkv.manager.operation.SplitPolicy;
import io.ringkv.manager.state.ClusterSettings;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.Generations;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.ReplicaReport;
import java.util.Objects;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Checks whether a shard can be split at this instant. Confined to the control thread. */
public final class SplitCheck {
    private static final long SESSION_BYTES_MAX = 16L << 20;
    private static final long UNFORCED_BYTES_MAX = 1L << 30;

    private final ClusterState state;
    private final HeartbeatCache heartbeats;
    private final BiPredicate<ServerId, ManagedShard> isHealthy;

    public SplitCheck(ClusterState state, HeartbeatCache heartbeats, BiPredicate<ServerId, ManagedShard> isHealthy) {
        this.state = state;
        this.heartbeats = heartbeats;
        this.isHealthy = isHealthy;
    }

    /** Why a shard cannot be split, and whether that lasts until an operator acts. */
    public record Obstacle(String reason, String advice, boolean isLasting) {}

    /** The size above which this policy splits a shard of the cluster now. */
    public static long splitBytes(ClusterState state, SplitPolicy policy) {
        return state.isPlaced()
                ? policy.bytesFor((long) state.shards().size() * state.replicationFactor(), usableServers(state))
                : policy.bytes();
    }

    static long usableServers(ClusterState state) {
        return state.servers().values().stream()
                .filter(RegisteredServer::isUsable)
                .count();
    }

    /**
     * The size of a replica without the history of its keys and keyspaces. History passes, whereas a split is
     * permanent.
     */
    public static long dataBytesOf(ReplicaReport report) {
        long besideData = report.getKeyspacesList().stream()
                .mapToLong(keyspace -> keyspace.getStoredBytes() - keyspace.getDataBytes())
                .sum();
        return Math.max(
                0,
                report.getDataBytes()
                        - report.getHistory().getBytes()
                        - besideData
                        - report.getUnlistedOverheadBytes());
    }

    /** The {@linkplain #dataBytesOf size of the shard's data} according to its leader; 0 without one. */
    public long bytesOf(ManagedShard shard) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        return leader == null ? 0 : dataBytesOf(leader.report());
    }

    /** The size with the history, which a split has to copy too. */
    public long storedBytesOf(ManagedShard shard) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        return leader == null ? 0 : leader.report().getDataBytes();
    }

    /** The size without the largest keyspace, which no split can divide. */
    long divisibleBytesOf(ManagedShard shard) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        return leader == null
                ? 0
                : bytesOf(shard)
                        - leader.report().getKeyspacesList().stream()
                                .mapToLong(KeyspaceRecord::getDataBytes)
                                .max()
                                .orElse(0);
    }

    /** A size for messages, rounded up. */
    public static String mebibytes(long bytes) {
        return ((bytes + (1 << 20) - 1) >> 20) + " MiB";
    }

    /** Null if the split may start. */
    public @Nullable Obstacle obstacle(ManagedShard shard, Token token, boolean isForced) {
        if (Migration.isPending(state.activeLevel())) {
            return new Obstacle(
                    "the cluster is being migrated", "Wait until ringkv status reports no migration.", true);
        }
        if (state.shards().size() >= ClusterSettings.MAX_FIRST_SHARDS) {
            return new Obstacle(
                    "the cluster has " + state.shards().size() + " shards, which is the limit",
                    "Raise split-size with ringkv cluster set.",
                    true);
        }
        if (!Split.divides(token, shard.record().range())) {
            return new Obstacle(
                    "its range cannot be divided further", "Spread the data over more keys or hash tags.", true);
        }
        String awaited = awaited(shard);
        return awaited == null
                ? shortage(shard, isForced)
                : new Obstacle(awaited, "Try again later; see ringkv status.", false);
    }

    private @Nullable String awaited(ManagedShard shard) {
        Operation running = state.operations().of(shard.record().id());
        running = running == null ? state.operations().split() : running;
        if (running != null) {
            return "operation " + running.number() + " (" + running.order().kind() + " of shard "
                    + running.order().shard() + ") is running";
        }
        if (heartbeats.leaderOf(shard) == null) {
            return "it has no leader";
        }
        for (ServerId voter : shard.record().voters()) {
            ReplicaReport report = heartbeats.replica(voter, shard);
            if (report == null || !isHealthy.test(voter, shard)) {
                return "its replica on " + label(voter) + " is not healthy and up to date";
            }
            if (report.getRestoring()) {
                return "it is being restored from a backup";
            }
            if (report.hasSplit() || report.getRangeEpoch() != shard.record().rangeEpoch()) {
                return "it has not yet deleted the half that its last split gave away";
            }
        }
        ManagedShard parent = state.parentOf(shard);
        if (parent != null && holdsHalf(parent, heartbeats)) {
            return "shard " + parent.record().id() + ", from which it was split, has not yet deleted its copy";
        }
        // The log of such a shard may hold a split that the lost managers started, with the number that this one would
        // take.
        return Generations.of(state.ringEpoch()) > 0
                        && state.shards().values().stream().anyMatch(other -> heartbeats.leaderOf(other) == null)
                ? "the manager group was recovered, and not every shard has a leader"
                : null;
    }

    /** Whether a replica of the shard still has records that a split gave away. */
    public static boolean holdsHalf(ManagedShard shard, HeartbeatCache heartbeats) {
        return shard.record().voters().stream()
                .map(voter -> heartbeats.replica(voter, shard))
                .anyMatch(report -> report != null && report.hasSplit());
    }

    private @Nullable Obstacle shortage(ManagedShard shard, boolean isForced) {
        long bytes = storedBytesOf(shard);
        for (ServerId voter : shard.record().voters()) {
            HeartbeatRequest latest = Objects.requireNonNull(heartbeats.latest(voter));
            long replicas = state.shardsOn(voter).size()
                    + state.operations().concerning(voter).stream()
                            .filter(operation -> operation.order().kind().copiesData()
                                    && voter.equals(operation.order().target()))
                            .count();
            if (replicas >= PlacementViews.replicasMax(latest)) {
                return new Obstacle(
                        "server " + label(voter) + " holds " + replicas + " replicas, and its memory budget allows "
                                + PlacementViews.replicasMax(latest),
                        "Restart it with more memory (RINGKV_HEAP), or add servers.",
                        true);
            }
            if (latest.getReadOnly() || (latest.getDiskTotalBytes() > 0 && latest.getDiskFreeBytes() < 2 * bytes)) {
                return new Obstacle(
                        "server " + label(voter) + " has " + mebibytes(latest.getDiskFreeBytes())
                                + " of free disk space, and "
                                + (latest.getReadOnly() ? "is read-only" : "needs " + mebibytes(2 * bytes)),
                        "Free disk space, or add servers.",
                        true);
            }
            long sessionBytes =
                    Objects.requireNonNull(heartbeats.replica(voter, shard)).getSessionBytes();
            if (sessionBytes >= SESSION_BYTES_MAX) {
                return new Obstacle(
                        "its session table has " + mebibytes(sessionBytes) + ", and must be below "
                                + mebibytes(SESSION_BYTES_MAX),
                        "Close idle clients, or wait until their sessions expire.",
                        true);
            }
        }
        long most = Math.max(
                UNFORCED_BYTES_MAX, 2 * splitBytes(state, state.operations().splitPolicy()));
        return isForced || bytes <= most
                ? null
                : new Obstacle(
                        "it holds " + mebibytes(bytes) + ", more than " + mebibytes(most)
                                + ", so its lower half could be unavailable for long",
                        "To accept that, run ringkv shard split "
                                + shard.record().id() + " --force.",
                        true);
    }

    private String label(ServerId server) {
        return state.requireServer(server).record().label();
    }
}
