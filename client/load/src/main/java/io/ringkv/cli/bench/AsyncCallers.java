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
 * Runs any number of callback-driven callers, each with one operation in flight. They share a few clients and one
 * {@link Tally}, so that a hundred thousand fit into one process. A rejected caller backs off for exactly the
 * retry-after time that it is given.
 *
 * <p>One object per measurement; {@link #run} on one thread.
 */
final class AsyncCallers {
    private final Workload workload;
    private final BenchData data;
    private final Tally tally = new Tally();
    private volatile boolean stopped;

    /**
     * The result of one measurement.
     *
     * @param callers number of callers
     * @param seconds length of the measurement, without warm-up
     * @param latencyNanos latencies of the successful operations
     * @param failures count of each error, including the warm-up
     */
    record Result(int callers, double seconds, Histogram latencyNanos, Map<ErrorCode, Long> failures) {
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

    /** Runs the given number of callers for the given time, then waits for the last reply of each. */
    Result run(List<RingKvClient> clients, int callers, long warmUpMillis, long measureMillis, long seed)
            throws InterruptedException {
        SplittableRandom seeds = new SplittableRandom(seed);
        List<BenchCaller> all = new ArrayList<>();
        for (int i = 0; i < callers; i++) {
            RingKvClient client = clients.get(i % clients.size());
            all.add(new BenchCaller(Target.of(client), data, workload, tally, () -> stopped, seeds.split()));
        }
        all.forEach(BenchCaller::runAsync);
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
        return new Result(callers, seconds, window.latencyNanos(), failures);
    }
}
