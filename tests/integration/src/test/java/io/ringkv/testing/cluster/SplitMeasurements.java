package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.manager.operation.Split;
import io.ringkv.rpc.ShardStatus;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Measures how long each half of a shard pauses during its split. The arguments are the endpoints of a cluster, and the
 * shard.
 */
final class SplitMeasurements {
    private static final int CALLERS_PER_HALF = 4;
    private static final long WARM_UP_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final AtomicLong calls = new AtomicLong();
    private final AtomicLong failed = new AtomicLong();
    private final AtomicLong slowestNanos = new AtomicLong();

    private SplitMeasurements() {}

    public static void main(String[] arguments) throws InterruptedException {
        int shard = Integer.parseInt(arguments[1]);
        ExecutorService threads = Executors.newCachedThreadPool();
        try (RingKvClient client = RingKvClient.connect(arguments[0])) {
            ShardStatus before = client.blocking().status().getShardsList().stream()
                    .filter(each -> each.getRecord().getShard() == shard)
                    .findFirst()
                    .orElseThrow();
            TokenRange range = ShardMapMessages.fromMessage(before.getRecord().getRange());
            Token middle = Split.middleOf(range);
            List<TokenRange> ranges = List.of(
                    new TokenRange(range.startExclusive(), middle), new TokenRange(middle, range.endInclusive()));
            List<SplitMeasurements> halves = List.of(new SplitMeasurements(), new SplitMeasurements());
            for (int caller = 0; caller < 2 * CALLERS_PER_HALF; caller++) {
                SplitMeasurements half = halves.get(caller % 2);
                List<Bytes> keys = keys(caller, ranges.get(caller % 2));
                threads.execute(() -> half.call(client.blocking(), keys));
            }
            LockSupport.parkNanos(WARM_UP_NANOS / 2);
            halves.forEach(SplitMeasurements::report);
            LockSupport.parkNanos(WARM_UP_NANOS / 2);
            System.out.printf(
                    "before: lower %s; upper %s%n",
                    halves.get(0).report(), halves.get(1).report());
            long began = System.nanoTime();
            var unused = Splits.split(client, shard);
            System.out.printf(
                    "split of %d MiB in %d ms: lower %s; upper %s%n",
                    before.getDataBytes() >> 20,
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began),
                    halves.get(0).report(),
                    halves.get(1).report());
            threads.shutdownNow();
            var unusedEnd = threads.awaitTermination(10, TimeUnit.SECONDS);
        }
    }

    private static List<Bytes> keys(int caller, TokenRange range) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Bytes.utf8("split/" + caller + "/" + i))
                .filter(key -> range.contains(KeyHash.token(key.toByteArray())))
                .limit(1_000)
                .toList();
    }

    /** Puts and gets in a closed loop, with the default timeout. */
    private void call(BlockingRingKvClient client, List<Bytes> keys) {
        for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
            Bytes key = keys.get(i / 2 % keys.size());
            long began = System.nanoTime();
            try {
                Object unused = i % 2 == 0 ? client.put(key, key) : client.get(key);
            } catch (RingKvException e) {
                failed.incrementAndGet();
            }
            calls.incrementAndGet();
            slowestNanos.accumulateAndGet(System.nanoTime() - began, Math::max);
        }
    }

    /** Describes the calls since the last report. */
    private String report() {
        return calls.getAndSet(0) + " calls, " + failed.getAndSet(0) + " failed, slowest "
                + TimeUnit.NANOSECONDS.toMillis(slowestNanos.getAndSet(0)) + " ms";
    }
}
