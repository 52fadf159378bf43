package io.ringkv.bench;

import io.ringkv.client.Bytes;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Measures how long the events of a put take to reach all watchers of its key. The next put waits for the last of them.
 */
final class WatchLatency {
    private static final Bytes KEY = Bytes.utf8("watched");

    private WatchLatency() {}

    /**
     * Returns the sorted nanoseconds from sending a put to each of its events. Measures at least one put, after at
     * least one that is not measured. A missing event ends the benchmark.
     */
    static long[] measure(FeatureTarget target, int watchers, Bytes value, Duration lead, Duration window)
            throws InterruptedException {
        BlockingQueue<Long> arrivals = new LinkedBlockingQueue<>();
        Runnable stop = target.watch(Collections.nCopies(watchers, KEY), false, () -> arrivals.add(System.nanoTime()));
        try {
            var unused = putFor(lead, target, watchers, value, arrivals);
            return putFor(window, target, watchers, value, arrivals);
        } finally {
            stop.run();
        }
    }

    private static long[] putFor(
            Duration time, FeatureTarget target, int watchers, Bytes value, BlockingQueue<Long> arrivals)
            throws InterruptedException {
        LongStream.Builder fromPut = LongStream.builder();
        long startedNanos = System.nanoTime();
        do {
            long sentNanos = System.nanoTime();
            target.put(KEY, value).join();
            for (int received = 0; received < watchers; received++) {
                Long arrival = arrivals.poll(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                if (arrival == null) {
                    throw new IllegalStateException("only " + received + " of " + watchers + " watchers got an event");
                }
                fromPut.add(arrival - sentNanos);
            }
        } while (System.nanoTime() - startedNanos < time.toNanos());
        return fromPut.build().sorted().toArray();
    }
}
