package io.ringkv.manager.main;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.common.shardmap.ServerState;
import io.ringkv.manager.raft.ManagerRaft;

/** Registers the gauges of one manager. Their values are computed when they are read. */
final class ManagerMetrics {

    private ManagerMetrics() {}

    static void bind(MeterRegistry registry, ManagerRaft raft) {
        Gauge.builder("ringkv_manager_is_leader", raft, of -> of.leadership().isLeader() ? 1 : 0)
                .description("1 while this manager leads its group")
                .register(registry);
        Gauge.builder("ringkv_manager_term", raft, of -> of.leadership().term())
                .description("Raft term of the manager group as seen by this manager")
                .register(registry);
        Gauge.builder("ringkv_ring_epoch", raft, of -> of.state().ringEpoch())
                .description("Ring epoch of the latest shard map that this manager has applied")
                .register(registry);
        Gauge.builder("ringkv_shards", raft, of -> of.state().shards().size())
                .description("Number of shards in the cluster")
                .register(registry);
        var unused = FunctionCounter.builder(
                        "ringkv_operations_started_total",
                        raft,
                        of -> of.state().operations().started())
                .description("Operations started since the cluster was created")
                .register(registry);
        for (ServerState state : ServerState.values()) {
            if (state != ServerState.SUSPECT) {
                Gauge.builder("ringkv_servers", raft, of -> servers(of, state))
                        .tag("state", state.name())
                        .description("Servers by their state in the manager's log")
                        .register(registry);
            }
        }
    }

    private static long servers(ManagerRaft raft, ServerState state) {
        return raft.state().servers().values().stream()
                .filter(server -> server.record().state() == state)
                .count();
    }
}
