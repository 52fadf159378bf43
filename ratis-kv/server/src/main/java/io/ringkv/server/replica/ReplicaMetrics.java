package io.ringkv.server.replica;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.ringkv.raft.node.RaftNode;
import io.ringkv.raft.replication.Replicator;

/** Counters of replica events on this server. There are no per-shard series. */
public final class ReplicaMetrics {
    private final MeterRegistry registry;
    private final Counter restored;
    private final Counter quarantined;
    private final Counter lost;
    private final Counter failed;
    private final Counter refused;

    public ReplicaMetrics(MeterRegistry registry) {
        this.registry = registry;
        restored = counter(
                registry, "ringkv_replica_restored_total", "Divisions that closed unexpectedly and were reopened");
        quarantined = counter(
                registry,
                "ringkv_replica_quarantined_total",
                "Replicas that were quarantined after closing repeatedly at the same index");
        lost = counter(registry, "ringkv_replica_lost_total", "Replicas that lost acknowledged data");
        failed = counter(registry, "ringkv_replica_failed_total", "Replicas that failed to apply an entry");
        refused = counter(registry, "ringkv_instruction_refused_total", "Manager instructions that were rejected");
    }

    private static Counter counter(MeterRegistry registry, String name, String description) {
        return Counter.builder(name).description(description).register(registry);
    }

    /** Registers the node's snapshot traffic. The node must stay reachable for as long as the registry is in use. */
    public void watch(RaftNode node) {
        Gauge.builder("ringkv_replication_streamed_followers", node.replicator(), Replicator::streamedFollowers)
                .description("Followers of the shards led here that are on a replication stream")
                .register(registry);
        FunctionCounter.builder("ringkv_replication_fallbacks_total", node.replicator(), Replicator::fallbacks)
                .description("Times that a follower left a replication stream for the Raft port")
                .register(registry);
        var unusedHedges = FunctionCounter.builder(
                        "ringkv_replication_hedges_total", node.replicator(), Replicator::hedges)
                .description("Times that a leader turned to further followers, because one was slow to acknowledge")
                .register(registry);
        var unused = FunctionCounter.builder("ringkv_snapshot_sent_bytes_total", node, RaftNode::snapshotBytesSent)
                .description("Snapshot bytes sent to replicas that are catching up")
                .register(registry);
    }

    void restored() {
        restored.increment();
    }

    void quarantined() {
        quarantined.increment();
    }

    void lost() {
        lost.increment();
    }

    void failed() {
        failed.increment();
    }

    public void refused() {
        refused.increment();
    }
}
