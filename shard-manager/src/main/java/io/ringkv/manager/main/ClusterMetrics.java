package io.ringkv.manager.main;

import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.health.ClusterHealth.ManagerProblem;
import io.ringkv.common.health.ClusterHealth.ShardProblem;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.operation.OperationKind;
import io.ringkv.metrics.KeyspaceGauges;
import io.ringkv.metrics.Samples;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.PointAge;
import io.ringkv.rpc.ServerStatus;
import io.ringkv.rpc.ShardHistory;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.rpc.support.KeyspaceMirrors;
import io.ringkv.support.health.HistoryReport;
import io.ringkv.support.health.KeyspaceRanking;
import io.ringkv.support.health.Nodes;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Derives the gauges of the whole cluster from its status. Only the leading manager exports them, because the others
 * receive no heartbeats.
 */
final class ClusterMetrics {
    private static final long STATUS_TIMEOUT_SECONDS = 3;

    private ClusterMetrics() {}

    /** Waits for the status. If the control thread is too busy, the scrape goes on without these gauges. */
    static void sample(Samples samples, CompletionStage<ClusterStatus> pending) {
        ClusterStatus status = pending.toCompletableFuture()
                .orTimeout(STATUS_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .exceptionally(failure -> ClusterStatus.getDefaultInstance())
                .join();
        if (status.getComplete()) {
            sampleMembers(samples, status);
            sampleNodes(samples, status);
            sampleShards(samples, status);
            sampleKeyspaces(samples, status);
            sampleOperations(samples, status);
            ClusterHealth.of(status).newestPoint().ifPresent(point -> sampleArchive(samples, point));
        }
    }

    private static void sampleMembers(Samples samples, ClusterStatus status) {
        for (ServerState state : ServerState.values()) {
            long count = count(
                    status.getServersList(),
                    server -> ShardMapMessages.fromMessage(server.getServer().getState()) == state);
            samples.gauge("ringkv_cluster_servers", "Servers by their observed state", count, "state", state.name());
        }
        samples.gauge(
                "ringkv_cluster_managers_unreachable",
                "Members of the manager group that do not respond to its leader",
                ClusterHealth.of(status).managers(ManagerProblem.UNREACHABLE).size());
    }

    private static void sampleNodes(Samples samples, ClusterStatus status) {
        Nodes nodes = new Nodes(status);
        for (ServerStatus server : status.getServersList()) {
            ServerState state = ShardMapMessages.fromMessage(server.getServer().getState());
            if (state != ServerState.REMOVED) {
                samples.gauge(
                        "ringkv_cluster_node_up",
                        "1 while a node or server is neither SUSPECT nor DOWN",
                        state == ServerState.SUSPECT || state == ServerState.DOWN ? 0 : 1,
                        "name",
                        server.getServer().getLabel(),
                        "role",
                        nodes.noun());
            }
        }
        List<Nodes.Outage> outages = nodes.outages();
        samples.gauge(
                "ringkv_cluster_next_failure_shards",
                "Most shards that the failure of one more node or server would stop",
                outages.stream().mapToInt(Nodes.Outage::shards).max().orElse(0));
        samples.gauge(
                "ringkv_cluster_next_failure_managers",
                "1 if the failure of one more node or manager could stop the manager group",
                outages.stream().anyMatch(Nodes.Outage::managers) ? 1 : 0);
    }

    private static void sampleShards(Samples samples, ClusterStatus status) {
        List<ShardStatus> shards = status.getShardsList();
        samples.gauge(
                "ringkv_cluster_shards_without_leader",
                "Shards without a leader",
                ClusterHealth.of(status).shards(ShardProblem.NO_LEADER).size());
        samples.gauge(
                "ringkv_cluster_shards_under_replicated",
                "Shards with fewer healthy replicas than the replication factor",
                ClusterHealth.of(status).shards(ShardProblem.UNDER_REPLICATED).size());
        samples.gauge(
                "ringkv_cluster_shards_diverged",
                "Shards whose replicas differ without a majority in agreement",
                status.getDisagreementsCount());
        samples.gauge(
                "ringkv_cluster_keys",
                "Keys in the shards that have a leader",
                shards.stream().mapToLong(ShardStatus::getKeys).sum());
        samples.gauge(
                "ringkv_cluster_data_bytes",
                "Size of the data in the shards that have a leader, without replication",
                shards.stream().mapToLong(ShardStatus::getDataBytes).sum());
        HistoryReport.shards(status).forEach(shard -> sampleHistory(samples, shard));
    }

    private static void sampleHistory(Samples samples, ShardStatus shard) {
        String number = Integer.toString(shard.getRecord().getShard());
        ShardHistory history = shard.getHistory();
        samples.gauge(
                "ringkv_shard_history_bytes", "Size of the history of a shard", history.getBytes(), "shard", number);
        samples.gauge(
                "ringkv_shard_feed_bytes",
                "Size of the changes that a shard's leader keeps for a continuous backup",
                history.getFeedBytes(),
                "shard",
                number);
        samples.gauge(
                "ringkv_shard_history_room_bytes",
                "The most history that backups and snapshots may pin on a shard",
                history.getRoomBytes(),
                "shard",
                number);
        samples.gauge(
                "ringkv_shard_undo_room_bytes",
                "The most history that a shard keeps to undo deletions",
                history.getUndoRoomBytes(),
                "shard",
                number);
        samples.gauge(
                "ringkv_shard_history_pins", "Pins on the history of a shard", history.getPinCount(), "shard", number);
        history.getPinsList().stream()
                .limit(1)
                .forEach(pin -> samples.gauge(
                        "ringkv_shard_history_pin_age_seconds",
                        "Age of the pin that holds back the most history of a shard",
                        pin.getAgeMillis() / 1_000,
                        "shard",
                        number,
                        "kind",
                        HistoryReport.kindOf(pin),
                        "user",
                        pin.getUser()));
    }

    private static void sampleArchive(Samples samples, PointAge point) {
        samples.gauge(
                "ringkv_cluster_backup_age_seconds",
                "Age of the newest point that ringkv backup follow has reported",
                point.getAgeMillis() / 1_000);
        samples.gauge(
                "ringkv_cluster_backup_age_limit_seconds",
                "Age at which the next point is overdue",
                point.getLimitMillis() / 1_000);
    }

    private static void sampleKeyspaces(Samples samples, ClusterStatus status) {
        for (KeyspaceRecord each : KeyspaceRanking.reported(status)) {
            new KeyspaceGauges(
                            each.getName(),
                            each.getRevision(),
                            each.getKeys(),
                            each.getLeases(),
                            each.getDataBytes(),
                            each.getLimits().getQuotaBytes(),
                            each.getHistoryBytes())
                    .sample(samples);
            if (each.hasMirror()) {
                samples.gauge(
                        "ringkv_keyspace_mirror_lag_seconds",
                        "Age of the source's latest state that a mirror is known to have",
                        KeyspaceMirrors.lagMillis(each.getMirror(), System.currentTimeMillis()) / 1_000.0,
                        "keyspace",
                        each.getName());
                samples.gauge(
                        "ringkv_keyspace_mirror_lag_revisions",
                        "Revisions that a mirror's source was ahead when it was last seen",
                        KeyspaceMirrors.lagRevisions(each),
                        "keyspace",
                        each.getName());
            }
        }
    }

    private static void sampleOperations(Samples samples, ClusterStatus status) {
        for (OperationKind kind : OperationKind.values()) {
            long count = count(
                    status.getOperationsList(), operation -> operation.getKind().equals(kind.name()));
            samples.gauge("ringkv_cluster_operations", "Running operations", count, "kind", kind.name());
        }
        samples.gauge(
                "ringkv_cluster_operations_paused",
                "1 while operations are paused",
                status.getOperationsPaused() ? 1 : 0);
        samples.gauge(
                "ringkv_cluster_move_remaining_bytes",
                "Snapshot bytes that running operations still have to copy",
                status.getOperationsList().stream()
                        .mapToLong(operation -> Math.max(0, operation.getTotalBytes() - operation.getSentBytes()))
                        .sum());
    }

    private static <T> long count(List<T> all, Predicate<T> test) {
        return all.stream().filter(test).count();
    }
}
