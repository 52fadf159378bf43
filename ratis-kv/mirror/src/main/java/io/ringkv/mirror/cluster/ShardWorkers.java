package io.ringkv.mirror.cluster;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.client.backup.Shards;
import io.ringkv.client.backup.Waits;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.KeyspaceMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Gives each pair of a source shard and a target shard threads of its own. The calls to a shard that does not answer
 * then block only the mirrors that need it. Only the command's thread may call the methods. A mirror has at most one
 * task, which bounds the queues.
 */
public final class ShardWorkers implements Workers {
    private static final int QUICK_THREADS = 16;
    private static final int SLOW_THREADS = 2;
    private static final long IDLE_SECONDS = 10;

    private record Lane(boolean isSlow, List<Optional<ShardId>> shards) {}

    private final List<Shards> clusters;
    private final Duration timeout;
    private final Map<Lane, ExecutorService> lanes = new HashMap<>();
    private final List<ExecutorService> pools = new ArrayList<>();

    /** @param clusters the target's, and the source's unless that is an etcd */
    public ShardWorkers(List<Shards> clusters, Duration timeout) {
        this.clusters = List.copyOf(clusters);
        this.timeout = timeout;
    }

    @Override
    public Executor quick(String name) {
        return laneOf(name, false);
    }

    @Override
    public Executor slow(String name) {
        return laneOf(name, true);
    }

    private Executor laneOf(String name, boolean isSlow) {
        List<Optional<ShardId>> shards = clusters.stream()
                .map(cluster -> Optional.ofNullable(cluster.map().shardFor(KeyspaceMessages.tokenOf(name)))
                        .map(ShardRecord::id))
                .toList();
        return lanes.computeIfAbsent(new Lane(isSlow, shards), lane -> {
            int threads = isSlow ? SLOW_THREADS : QUICK_THREADS;
            ThreadPoolExecutor pool = new ThreadPoolExecutor(
                    threads, threads, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>());
            pool.allowCoreThreadTimeOut(true);
            pools.add(pool);
            return pool;
        });
    }

    @Override
    public void repeat(long millis, Runnable task) {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        pools.add(timer);
        var unused = timer.scheduleWithFixedDelay(task, millis, millis, TimeUnit.MILLISECONDS);
    }

    @Override
    public void sleep(long millis) {
        Waits.sleep(millis);
    }

    @Override
    public void stop() {
        pools.forEach(ExecutorService::shutdownNow);
        for (ExecutorService pool : pools) {
            var unused = Uninterruptibles.awaitTerminationUninterruptibly(pool, timeout);
        }
        pools.clear();
        lanes.clear();
    }
}
