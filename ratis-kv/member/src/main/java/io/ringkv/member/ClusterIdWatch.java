package io.ringkv.member;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.health.ClusterConflict;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.metrics.Samples;
import io.ringkv.process.rpc.ShardMapPublisher;
import io.ringkv.rpc.ClusterSummary;
import io.ringkv.rpc.support.ClusterSurvey;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.support.rpc.ChannelCache;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps comparing the cluster id of this process with those at its configured addresses. Thread-safe.
 *
 * <p>A conflict raises an alarm but stops nothing. Otherwise a stray process at the address of a former peer could stop
 * a healthy cluster.
 */
final class ClusterIdWatch implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterIdWatch.class);

    /** An operator who has just started the nodes is still watching. */
    private static final long PERIOD_MILLIS = 3_000;

    private static final long TIMEOUT_MILLIS = 2_000;

    private final HostPort self;
    private final List<HostPort> configured;
    private final ShardMapPublisher maps;
    private final ChannelCache channels;
    private final Future<?> timer;
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private volatile List<ClusterSummary> conflict = List.of();

    /** @param loops must add no credentials, which are not meant for another cluster */
    ClusterIdWatch(HostPort self, List<HostPort> configured, ShardMapPublisher maps, EventLoops loops) {
        this.self = self;
        this.configured = configured;
        this.maps = maps;
        this.channels = new ChannelCache(loops, configured.size() + 1);
        this.timer =
                loops.next().scheduleWithFixedDelay(this::compare, PERIOD_MILLIS, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void compare() {
        ShardMap map = maps.current().orElse(null);
        if (map != null && isAsking.compareAndSet(false, true)) {
            var unused = new ClusterSurvey(channels::to, TIMEOUT_MILLIS)
                    .conflict(map.cluster(), self, configured)
                    .thenAccept(this::found);
        }
    }

    private void found(List<ClusterSummary> clusters) {
        if (!timer.isCancelled() && !places(clusters).equals(places(conflict))) {
            if (clusters.isEmpty()) {
                LOG.info("event=cluster-conflict-ended");
            } else {
                LOG.error(
                        "event=cluster-conflict reason=\"{}\"",
                        ClusterConflict.failure(ErrorCode.WRONG_CLUSTER, "The addresses in --peers or --join", clusters)
                                .getMessage());
            }
        }
        conflict = clusters;
        isAsking.set(false);
    }

    /** Leaves out the number of keys, which changes all the time, but not whether it is known. */
    private static List<ClusterSummary> places(List<ClusterSummary> clusters) {
        return clusters.stream()
                .map(cluster ->
                        cluster.hasKeys() ? cluster.toBuilder().setKeys(0).build() : cluster)
                .toList();
    }

    /** All clusters, this one first; empty if there is no other. */
    List<ClusterSummary> conflict() {
        return conflict;
    }

    void sample(Samples samples) {
        samples.gauge(
                "ringkv_conflicting_clusters",
                "Other clusters at the addresses in peers or join",
                Math.max(0L, conflict.size() - 1L));
    }

    @Override
    public void close() {
        timer.cancel(false);
        channels.close();
    }
}
