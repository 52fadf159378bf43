package io.ringkv.manager.control.reconcile;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.manager.control.health.HeartbeatCache;
import io.ringkv.manager.liveness.LivenessDetector;
import io.ringkv.manager.operation.Operation;
import io.ringkv.manager.operation.OperationOrder;
import io.ringkv.manager.placement.PlacementTolerances;
import io.ringkv.manager.placement.PlacementView;
import io.ringkv.manager.placement.ReplicaFaults;
import io.ringkv.manager.placement.ServerView;
import io.ringkv.manager.placement.ShardOperation;
import io.ringkv.manager.placement.ShardView;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.ManagedShard;
import io.ringkv.manager.state.RegisteredServer;
import io.ringkv.rpc.HeartbeatRequest;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** Builds the planner's input from the replicated state, server liveness and heartbeats. Stateless. */
public final class PlacementViews {

    private PlacementViews() {}

    /**
     * The cluster at this instant.
     *
     * @param faults what is wrong with single replicas of a shard
     * @param isAvoided servers to which copies fail repeatedly
     * @param isOnHold shards for which nothing is to be proposed for now
     */
    public static PlacementView of(
            ClusterState state,
            HeartbeatCache heartbeats,
            LivenessDetector detector,
            Function<ManagedShard, ReplicaFaults> faults,
            Predicate<ServerId> isAvoided,
            Predicate<ShardId> isOnHold) {
        List<ServerView> servers = state.servers().values().stream()
                .map(server -> server(server, heartbeats.latest(server.record().id()), detector, isAvoided))
                .toList();
        Map<ShardId, Operation> operations = state.operations().byShard();
        List<ShardView> shards = state.shards().values().stream()
                .map(shard -> shard(
                        shard,
                        heartbeats,
                        operations.get(shard.record().id()),
                        isOnHold.test(shard.record().id()),
                        faults.apply(shard)))
                .toList();
        PlacementTolerances tolerances = state.grows() && state.replicationFactor() == 1
                ? PlacementTolerances.WHILE_GROWING
                : PlacementTolerances.DEFAULTS;
        return new PlacementView(servers, shards, state.replicationFactor(), tolerances);
    }

    /** Adds the shards' requests per second. */
    public static PlacementView withRequests(PlacementView view, ToLongFunction<ShardId> rates) {
        return view.withShards(view.shards().stream()
                .map(shard -> shard.withRequests(rates.applyAsLong(shard.shard())))
                .toList());
    }

    private static ServerView server(
            RegisteredServer server,
            @Nullable HeartbeatRequest latest,
            LivenessDetector detector,
            Predicate<ServerId> isAvoided) {
        ServerRecord record = server.record();
        long total = latest == null ? 0 : Math.max(0, latest.getDiskTotalBytes());
        long free = latest == null ? 0 : Math.max(0, Math.min(total, latest.getDiskFreeBytes()));
        return new ServerView(
                record.id(),
                record.label(),
                record.zone(),
                record.state(),
                detector.isHeard(record.id()) && latest != null && !latest.getStopping(),
                server.maintenance() != null,
                latest != null && latest.getReadOnly(),
                isAvoided.test(record.id()),
                free,
                total,
                replicasMax(latest));
    }

    /** How many replicas a server accepts according to its latest heartbeat. Without one there is no limit. */
    public static int replicasMax(@Nullable HeartbeatRequest latest) {
        return latest != null && latest.getVitals().hasMemory()
                ? Math.max(0, latest.getVitals().getMemory().getReplicasMax())
                : ServerView.UNLIMITED;
    }

    private static ShardView shard(
            ManagedShard shard,
            HeartbeatCache heartbeats,
            @Nullable Operation operation,
            boolean isOnHold,
            ReplicaFaults faults) {
        HeartbeatCache.Leader leader = heartbeats.leaderOf(shard);
        ServerId leading = leader == null ? null : leader.server();
        long bytes = leader == null
                ? bytesOfVoters(shard, heartbeats)
                : Math.max(0, leader.report().getDataBytes());
        // A split changes neither voters nor leader, so the planner only has to leave the shard alone.
        boolean isSplitting = operation != null && operation.order().split() != null;
        return new ShardView(
                shard.record().id(),
                shard.record().voters(),
                leading,
                bytes,
                operation == null || isSplitting ? null : change(operation.order()),
                isOnHold || isSplitting,
                faults);
    }

    /**
     * The most that any voter reports: a shard without a leader is as large as before. If it counted as nothing, its
     * servers would seem to have room, and every election could start a move.
     */
    private static long bytesOfVoters(ManagedShard shard, HeartbeatCache heartbeats) {
        long most = 0;
        for (ServerId voter : shard.record().voters()) {
            ReplicaReport report = heartbeats.replica(voter, shard);
            most = Math.max(most, report == null ? 0 : report.getDataBytes());
        }
        return most;
    }

    private static ShardOperation change(OperationOrder order) {
        return new ShardOperation(order.kind(), order.source(), order.target());
    }
}
