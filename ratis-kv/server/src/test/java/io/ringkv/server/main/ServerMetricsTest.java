package io.ringkv.server.main;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.rpc.FollowerReport;
import io.ringkv.rpc.LedgerState;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.ReplicaReport;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ServerMetricsTest {

    @Test
    void reportsTheGreatestLagAndCountsAFailedLeaderAsStopped() {
        List<ReplicaReport> reports = List.of(
                running("LEADER", 100, 98)
                        .addFollowers(FollowerReport.newBuilder().setMatchIndex(101))
                        .addFollowers(FollowerReport.newBuilder().setMatchIndex(60))
                        .build(),
                running("FOLLOWER", 50, 43).build(),
                running("LEADER", 5, 5).setFailure("failed at 1:5").build(),
                ReplicaReport.newBuilder()
                        .setLedgerState(LedgerState.LEDGER_STATE_REMOVED)
                        .build());

        try (ProcessMetrics metrics = new ProcessMetrics()) {
            metrics.addSource(samples -> ServerMetrics.sample(samples, reports, MemoryUse.getDefaultInstance(), true));

            assertThat(metrics.scrape().toCompletableFuture().join().lines())
                    .contains(
                            "ringkv_raft_follower_lag_entries 40.0",
                            "ringkv_raft_apply_lag_entries 7.0",
                            "ringkv_replicas{role=\"leader\"} 1.0",
                            "ringkv_replicas{role=\"follower\"} 1.0",
                            "ringkv_replicas{role=\"stopped\"} 1.0",
                            "ringkv_disk_read_only 1.0");
        }
    }

    private static ReplicaReport.Builder running(String role, long committed, long applied) {
        return ReplicaReport.newBuilder()
                .setLedgerState(LedgerState.LEDGER_STATE_MEMBER)
                .setLifeCycle("RUNNING")
                .setRole(role)
                .setCommitIndex(committed)
                .setAppliedIndex(applied);
    }
}
