package io.ringkv.server.main;

import io.ringkv.metrics.Samples;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.table.StoreLayout;
import java.util.List;
import java.util.Map;

/** Derives a server's gauges from the reports that it also sends to the manager. There are no per-shard series. */
final class ServerMetrics {

    private ServerMetrics() {}

    static void sample(Samples samples, List<ReplicaReport> reports, MemoryUse memory, boolean isReadOnly) {
        List<ReplicaReport> replicas = reports.stream()
                .filter(report -> report.getLedgerState() != LedgerState.LEDGER_STATE_REMOVED)
                .toList();
        for (String role : List.of("leader", "follower", "candidate", "stopped")) {
            long count = replicas.stream()
                    .filter(replica -> roleOf(replica).equals(role))
                    .count();
            samples.gauge("ringkv_replicas", "Replicas on this server", count, "role", role);
        }
        long keys = 0;
        long bytes = 0;
        long applyLag = 0;
        long followerLag = 0;
        for (ReplicaReport replica : replicas) {
            keys += replica.getKeys();
            bytes += replica.getDataBytes();
            applyLag = Math.max(applyLag, replica.getCommitIndex() - replica.getAppliedIndex());
            for (FollowerReport follower : replica.getFollowersList()) {
                followerLag = Math.max(followerLag, replica.getCommitIndex() - follower.getMatchIndex());
            }
        }
        samples.gauge("ringkv_replica_keys", "Keys in all replicas on this server", keys);
        samples.gauge("ringkv_replica_data_bytes", "Size of the data in all replicas on this server", bytes);
        samples.gauge(
                "ringkv_raft_apply_lag_entries",
                "Most committed entries that a replica on this server has not applied",
                applyLag);
        samples.gauge(
                "ringkv_raft_follower_lag_entries",
                "Most committed entries that a follower of a shard led by this server lacks",
                followerLag);
        samples.gauge("ringkv_disk_read_only", "1 while the disk is too full for new data", isReadOnly ? 1 : 0);
        samples.gauge("ringkv_replicas_max", "Replicas that fit into the memory budget", memory.getReplicasMax());
        samples.gauge("ringkv_log_cache_bytes", "Memory used by cached log entries", memory.getLogCacheBytes());
        samples.gauge("ringkv_write_buffer_bytes", "Memory used by write buffers", memory.getWriteBufferBytes());
    }

    static void sample(Samples samples, List<StoreLayout> stores, int behind) {
        samples.gauge(
                "ringkv_store_tables",
                "Tables of all replicas on this server",
                stores.stream().mapToLong(StoreLayout::tables).sum());
        samples.gauge(
                "ringkv_store_table_bytes",
                "Records in those tables",
                stores.stream().mapToLong(StoreLayout::tableBytes).sum());
        samples.gauge(
                "ringkv_store_obsolete_bytes",
                "Overwritten and deleted records that wait for a merge",
                stores.stream().mapToLong(StoreLayout::obsoleteBytes).sum());
        samples.gauge(
                "ringkv_store_runs_max",
                "Most sorted runs of a replica on this server",
                stores.stream().mapToLong(StoreLayout::runs).max().orElse(0));
        samples.gauge("ringkv_store_merges_behind", "Replicas whose merges have fallen behind the writes", behind);
    }

    static void sample(Samples samples, IndexCache cache) {
        samples.counter(
                "ringkv_index_cache_misses_total",
                "Index blocks and filter pages that were read from tables",
                cache.misses());
        samples.gauge("ringkv_index_cache_bytes", "Memory used by index blocks and filter pages", cache.bytes());
    }

    static void sample(Samples samples, ReadCache cache) {
        long hits = cache.hits();
        long misses = cache.misses();
        samples.counter("ringkv_read_cache_hits_total", "Lookups that the read cache answered", hits);
        samples.counter("ringkv_read_cache_misses_total", "Lookups that went past the read cache to a store", misses);
        samples.gauge(
                "ringkv_read_cache_hit_ratio",
                "Hits among all lookups since the start",
                (double) hits / Math.max(1, hits + misses));
        samples.gauge("ringkv_read_cache_bytes", "Memory used by the read cache", cache.bytes());
    }

    static void sample(Samples samples, Map<String, Double> tableFill) {
        tableFill.forEach((table, fill) -> samples.gauge(
                "ringkv_table_fill_ratio", "How full the fullest table of this kind is", fill, "table", table));
    }

    private static String roleOf(ReplicaReport replica) {
        if (!replica.getLifeCycle().equals("RUNNING") || !replica.getFailure().isEmpty()) {
            return "stopped";
        }
        return switch (replica.getRole()) {
            case "LEADER" -> "leader";
            case "CANDIDATE" -> "candidate";
            default -> "follower";
        };
    }
}
