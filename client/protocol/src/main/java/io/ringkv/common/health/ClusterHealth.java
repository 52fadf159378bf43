package io.ringkv.common.health;

import io.ringkv.common.migration.Migration;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ManagerStatus;
import io.ringkv.rpc.PointAge;
import io.ringkv.rpc.ReplicaRole;
import io.ringkv.rpc.ReplicaStatus;
import io.ringkv.rpc.ServerState;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the problems in a cluster's status. Each caller picks the kinds that matter to it and words them.
 *
 * <p>Only the leading manager has current reports. With {@link ClusterProblem#NO_MANAGER_LEADER}, shards and managers
 * may therefore seem to have problems that they do not have.
 */
public record ClusterHealth(ClusterStatus status) {

    /** A problem of the cluster as a whole. */
    public enum ClusterProblem {
        NO_MANAGER_LEADER,
        NOT_PLACED,
        /** Some shards refuse all requests until they have been migrated. */
        MIGRATING,
        /** The managers' log is older than the servers' shard map. */
        MANAGER_LOG_BEHIND,
        TOO_FEW_MANAGERS
    }

    /** A problem of a manager. A standby can only report lost writes. */
    public enum ManagerProblem {
        LOST_WRITES,
        UNREACHABLE,
        DIVERGED
    }

    /** A problem of a server. A removed server has none. */
    public enum ServerProblem {
        LOST_WRITES,
        OUT_OF_SERVICE,
        DISK_FULL,
        /** Some of its ports stay closed until it has caught up. */
        STARTING
    }

    /** A problem of a shard. */
    public enum ShardProblem {
        /** It is closed to users until a restore has ended. */
        RESTORING,
        NO_LEADER,
        /** At most half of its present voters are healthy. */
        NO_MAJORITY,
        /** It has fewer healthy replicas than the replication factor. */
        UNDER_REPLICATED,
        /** A replica is down, has failed or has not caught up, even if enough others are healthy. */
        UNHEALTHY_REPLICA
    }

    public static ClusterHealth of(ClusterStatus status) {
        return new ClusterHealth(status);
    }

    /** The age of the newest point that an archive has reported; empty if no shard with a leader knows of one. */
    public Optional<PointAge> newestPoint() {
        return status.getShardsList().stream()
                .filter(ShardStatus::hasNewestPoint)
                .map(ShardStatus::getNewestPoint)
                .min(Comparator.comparingLong(PointAge::getAgeMillis));
    }

    /** Whether an archive has reported points, and the next one is overdue. */
    public boolean isArchiveStale() {
        return newestPoint()
                .filter(point -> point.getAgeMillis() > point.getLimitMillis())
                .isPresent();
    }

    public boolean has(ClusterProblem problem) {
        return switch (problem) {
            case NO_MANAGER_LEADER -> !status.getComplete();
            case NOT_PLACED -> status.getComplete() && !status.getPlaced();
            case MIGRATING ->
                status.getPlaced() && status.getActiveLevel() > 0 && Migration.isPending(status.getActiveLevel());
            case MANAGER_LOG_BEHIND -> status.getManagerBehind();
            case TOO_FEW_MANAGERS -> status.getComplete() && managerGroupSize() < status.getManagersWanted();
        };
    }

    public boolean has(ManagerStatus manager, ManagerProblem problem) {
        return switch (problem) {
            case LOST_WRITES -> manager.getLossesCount() > 0;
            case UNREACHABLE -> !manager.getStandby() && !manager.getReachable() && !manager.getLeader();
            case DIVERGED -> !manager.getStandby() && manager.getDivergedIndex() > 0;
        };
    }

    public boolean has(ServerStatus server, ServerProblem problem) {
        return server.getServer().getState() != ServerState.SERVER_STATE_REMOVED
                && switch (problem) {
                    case LOST_WRITES -> server.getVitals().getLossesCount() > 0;
                    case OUT_OF_SERVICE -> !isInService(server);
                    case DISK_FULL -> server.getReadOnly();
                    case STARTING -> isInService(server) && server.getVitals().getStarting();
                };
    }

    public boolean has(ShardStatus shard, ShardProblem problem) {
        int healthy = shard.getHealthyReplicas();
        return switch (problem) {
            case RESTORING -> shard.getRestoring();
            case NO_LEADER -> !isLed(shard);
            case NO_MAJORITY -> 2L * healthy <= voters(shard);
            case UNDER_REPLICATED -> healthy < status.getReplicationFactor();
            case UNHEALTHY_REPLICA ->
                healthy < shard.getRecord().getReplicasCount()
                        || !shard.getReplicasList().stream().allMatch(ReplicaStatus::getCaughtUp);
        };
    }

    /** The labels of the managers with this problem. */
    public List<String> managers(ManagerProblem problem) {
        return status.getManagersList().stream()
                .filter(manager -> has(manager, problem))
                .map(manager -> manager.getManager().getLabel())
                .toList();
    }

    /** The labels of the servers with this problem. */
    public List<String> servers(ServerProblem problem) {
        return status.getServersList().stream()
                .filter(server -> has(server, problem))
                .map(server -> server.getServer().getLabel())
                .toList();
    }

    /** The numbers of the shards with any of these problems, in ascending order. */
    public List<String> shards(ShardProblem... problems) {
        return status.getShardsList().stream()
                .filter(shard -> Stream.of(problems).anyMatch(problem -> has(shard, problem)))
                .map(shard -> shard.getRecord().getShard())
                .sorted()
                .map(String::valueOf)
                .toList();
    }

    /** How many shards do not have this problem. */
    public int shardsWithout(ShardProblem problem) {
        return status.getShardsCount() - shards(problem).size();
    }

    /** The number of managers that are not standbys. */
    public long managerGroupSize() {
        return status.getManagersList().stream()
                .filter(manager -> !manager.getStandby())
                .count();
    }

    /** Returns null if every shard has a leader and a full set of healthy replicas, and otherwise what is missing. */
    public @Nullable String whyNotReady() {
        if (has(ClusterProblem.NO_MANAGER_LEADER)) {
            return "no manager is the leader";
        }
        if (has(ClusterProblem.NOT_PLACED)) {
            return "the shards have not been placed yet; servers: " + status.getServersCount();
        }
        for (ShardStatus shard : status.getShardsList()) {
            if (!isLed(shard)
                    || has(shard, ShardProblem.UNDER_REPLICATED)
                    || has(shard, ShardProblem.UNHEALTHY_REPLICA)) {
                int wanted = Math.max(
                        status.getReplicationFactor(), shard.getRecord().getReplicasCount());
                return "shard " + shard.getRecord().getShard() + " has " + (isLed(shard) ? "a" : "no") + " leader and "
                        + shard.getHealthyReplicas() + " of " + wanted + " healthy replicas";
            }
        }
        if (has(ClusterProblem.MIGRATING)) {
            return "the shards are being migrated";
        }
        List<String> starting = servers(ServerProblem.STARTING);
        return starting.isEmpty() ? null : "these servers are starting: " + starting;
    }

    public static boolean isLed(ShardStatus shard) {
        return shard.getLeader() != 0;
    }

    /** Whether a server is active or draining. An operator requests a drain, so it is no problem. */
    public static boolean isInService(ServerStatus server) {
        ServerState state = server.getServer().getState();
        return state == ServerState.SERVER_STATE_ACTIVE || state == ServerState.SERVER_STATE_DRAINING;
    }

    public static long voters(ShardStatus shard) {
        return shard.getRecord().getReplicasList().stream()
                .filter(replica -> replica.getRole() == ReplicaRole.REPLICA_ROLE_VOTER)
                .count();
    }
}
