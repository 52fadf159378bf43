package io.ringkv.raft.division;

import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.Samples;
import io.ringkv.raft.snapshot.SnapshotReason;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.RatisMetrics;
import org.apache.ratis.metrics.impl.RatisMetricRegistryImpl;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.server.metrics.LeaderElectionMetrics;
import org.apache.ratis.server.metrics.RaftLogMetricsBase;
import org.apache.ratis.server.metrics.RaftServerMetricsImpl;
import org.apache.ratis.server.metrics.SegmentedRaftLogMetrics;
import org.apache.ratis.thirdparty.com.codahale.metrics.MetricRegistry;
import org.apache.ratis.thirdparty.com.codahale.metrics.Timer;

/**
 * The fsyncs, elections and snapshots of all groups of a {@code RaftNode} together.
 *
 * <p>Ratis times fsyncs and elections, but for each group separately, and keeps samples that cannot be added up. It
 * uses a timer that is already registered under the same name (Ratis: {@code RatisMetricRegistryImpl#timer}), so this
 * class registers timers that record into shared histograms. Thread-safe.
 */
public final class RaftMetrics {
    /** The timers that Ratis would update for each entry. Nothing reads them, and their samples are costly. */
    private static final List<String> UNREAD_LOG_TIMERS = List.of(
            SegmentedRaftLogMetrics.RAFT_LOG_FLUSH_TIME,
            SegmentedRaftLogMetrics.RAFT_LOG_TASK_QUEUE_TIME,
            SegmentedRaftLogMetrics.RAFT_LOG_TASK_ENQUEUE_DELAY,
            SegmentedRaftLogMetrics.RAFT_LOG_APPEND_ENTRY_LATENCY,
            "writelogExecutionTime");

    private static final List<String> UNREAD_SERVER_TIMERS = List.of(
            RaftServerMetricsImpl.RAFT_CLIENT_WRITE_REQUEST,
            RaftServerMetricsImpl.FOLLOWER_APPEND_ENTRIES_LATENCY,
            RaftServerMetricsImpl.FOLLOWER_APPEND_ENTRIES_LATENCY + RatisMetrics.getHeartbeatSuffix(true));

    private static final Timer UNREAD = timer(nanos -> {});

    private final LatencyHistogram fsyncs = new LatencyHistogram();
    private final LatencyHistogram elections = new LatencyHistogram();
    private final LongAdder leaderChanges = new LongAdder();
    private final AtomicLongArray snapshots = new AtomicLongArray(SnapshotReason.values().length);

    public RaftMetrics() {}

    /** Call before Ratis creates the division. Ratis removes the timers when the division closes. */
    public void watch(RaftGroupMemberId member, Runnable afterFsync) {
        RatisMetricRegistry log = RaftLogMetricsBase.createRegistry(member);
        replace(log, SegmentedRaftLogMetrics.RAFT_LOG_SYNC_TIME, timer(nanos -> {
            fsyncs.record(nanos);
            afterFsync.run();
        }));
        replace(
                LeaderElectionMetrics.createRegistry(member),
                LeaderElectionMetrics.LEADER_ELECTION_TIME_TAKEN,
                timer(elections::record));
        UNREAD_LOG_TIMERS.forEach(name -> replace(log, name, UNREAD));
        // Ratis: RaftServerMetricsImpl#createRegistry.
        MetricRegistryInfo info = new MetricRegistryInfo(
                member.toString(),
                RatisMetrics.RATIS_APPLICATION_NAME_METRICS,
                RaftServerMetricsImpl.RATIS_SERVER_METRICS,
                RaftServerMetricsImpl.RATIS_SERVER_METRICS_DESC);
        RatisMetricRegistry server = MetricRegistries.global()
                .get(info)
                .orElseGet(() -> MetricRegistries.global().create(info));
        UNREAD_SERVER_TIMERS.forEach(name -> replace(server, name, UNREAD));
    }

    private static void replace(RatisMetricRegistry registry, String timer, Timer replacement) {
        // An application that embeds a cluster may bring another implementation of Ratis' metrics.
        if (registry instanceof RatisMetricRegistryImpl standard) {
            MetricRegistryInfo info = registry.getMetricRegistryInfo();
            String name = MetricRegistry.name(
                    info.getApplicationName(), info.getMetricsComponentName(), info.getPrefix(), timer);
            MetricRegistry timers = standard.getDropWizardMetricRegistry();
            timers.remove(name);
            timers.timer(name, () -> replacement);
        }
    }

    void becameLeader() {
        leaderChanges.increment();
    }

    @SuppressWarnings("EnumOrdinal") // an index that never leaves this class
    void tookSnapshot(SnapshotReason reason) {
        snapshots.incrementAndGet(reason.ordinal());
    }

    /** The durations of the log's fsyncs. */
    public LatencyHistogram fsyncs() {
        return fsyncs;
    }

    public void sample(Samples samples) {
        samples.histogram(
                "ringkv_raft_fsync_duration_seconds", "Time to write and fsync a batch of log entries", fsyncs);
        samples.histogram(
                "ringkv_raft_election_duration_seconds",
                "Time that replicas of this process were candidates, whether or not they won",
                elections);
        samples.counter(
                "ringkv_raft_leader_changes_total",
                "Times that a replica of this process became leader, by election or transfer",
                leaderChanges.sum());
        SnapshotReason[] reasons = SnapshotReason.values();
        for (int i = 0; i < reasons.length; i++) {
            samples.counter(
                    "ringkv_raft_snapshots_total",
                    "Snapshots that replicas of this process have taken",
                    snapshots.get(i),
                    "reason",
                    reasons[i].label());
        }
    }

    /** A timer that only passes its durations on, in nanoseconds. */
    private static Timer timer(LongConsumer durations) {
        return new Timer() {
            @Override
            public void update(long duration, TimeUnit unit) {
                durations.accept(unit.toNanos(duration));
            }
        };
    }
}
