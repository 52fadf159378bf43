package io.ringkv.cli.bench;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Callers in any number, each with a callback and one operation at a time, who share some clients and one book: so that a
 * hundred thousand of them fit into a process. One that is refused stays away as long as it is told to, and no longer.
 *
 * <p>One object per measurement; {@link #run} on one thread.
 */
final class AsyncCallers {
    private final Workload workload;
    private final BenchData data;
    private final Tally tally = new Tally();
    private volatile boolean stopped;

    /**
     * What a crowd has met.
     *
     * @param callers how many they were
     * @param seconds length of the measurement, without warm-up
     * @param latencyNanos of the operations that succeeded
     * @param failures how often each error came, warm-up included
     */
    record Experience(int callers, double seconds, Histogram latencyNanos, Map<ErrorCode, Long> failures) {
        double operationsPerSecond() {
            return latencyNanos.getTotalCount() / seconds;
        }

        double percentileMillis(double percentile) {
            return latencyNanos.getValueAtPercentile(percentile) / 1e6;
        }
    }

    AsyncCallers(Workload workload, BenchData data) {
        this.workload = workload;
        this.data = data;
    }

    /** Lets so many callers work for a while, and waits until each has its last answer. */
    Experience run(List<RingKvClient> clients, int callers, long warmUpMillis, long measureMillis, long seed)
            throws InterruptedException {
        SplittableRandom seeds = new SplittableRandom(seed);
        List<Caller> all = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            RingKvClient client = clients.get(i % clients.size());
            all.add(new Caller(client, data, workload, tally, () -> stopped, seeds.split()));
        }
        all.forEach(Caller::runAsync);
        TimeUnit.MILLISECONDS.sleep(warmUpMillis);
        Map<ErrorCode, Long> failures = new TreeMap<>(tally.next().failures());
        long startedNanos = System.nanoTime();
        TimeUnit.MILLISECONDS.sleep(measureMillis);
        Tally.Window window = tally.next();
        double seconds = (System.nanoTime() - startedNanos) / 1e9;
        stopped = true;
        all.forEach(caller -> caller.ended().join());
        window.failures().forEach((code, count) -> failures.merge(code, count, Long::sum));
        tally.next().failures().forEach((code, count) -> failures.merge(code, count, Long::sum));
        return new Experience(callers, seconds, window.latencyNanos(), failures);
    }
}
