package io.ringkv.manager.main;

import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.raft.ManagerRaft;
import io.ringkv.metrics.Samples;

/** Reads the gauges of one manager. */
final class ManagerMetrics {

    private ManagerMetrics() {}

    static void sample(Samples samples, ManagerRaft raft) {
        samples.gauge(
                "ringkv_manager_is_leader",
                "1 while this manager leads its group",
                raft.leadership().isLeader() ? 1 : 0);
        samples.gauge(
                "ringkv_manager_term",
                "Raft term of the manager group as seen by this manager",
                raft.leadership().term());
        samples.gauge(
                "ringkv_ring_epoch",
                "Ring epoch of the latest shard map that this manager has applied",
                raft.state().ringEpoch());
        samples.gauge(
                "ringkv_shards",
                "Number of shards in the cluster",
                raft.state().shards().size());
        samples.counter(
                "ringkv_operations_started_total",
                "Operations started since the cluster was created",
                raft.state().operations().started());
        for (ServerState state : ServerState.values()) {
            if (state != ServerState.SUSPECT) {
                samples.gauge(
                        "ringkv_servers",
                        "Servers by their state in the manager's log",
                        servers(raft, state),
                        "state",
                        state.name());
            }
        }
    }

    private static long servers(ManagerRaft raft, ServerState state) {
        return raft.state().servers().values().stream()
                .filter(server -> server.record().state() == state)
                .count();
    }
}
