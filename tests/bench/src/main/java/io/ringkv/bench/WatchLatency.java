package io.ringkv.bench;

import io.ringkv.client.Bytes;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * How long the events of a put take to reach all watchers of its key. The next put waits for the last of them.
 *
 * @param seconds length of the measurement
 * @param fromAckNanos for each event, the time since the put's acknowledgement, sorted; negative if the event came first
 * @param fromPutNanos the same since the put was sent
 */
record WatchLatency(double seconds, long[] fromAckNanos, long[] fromPutNanos) {
    private static final Bytes KEY = Bytes.utf8("watched");

    /** Measures at least one put, after at least one that is not measured. A missing event ends the benchmark. */
    static WatchLatency measure(FeatureTarget target, int watchers, Bytes value, Duration lead, Duration window)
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

    private static WatchLatency putFor(
            Duration time, FeatureTarget target, int watchers, Bytes value, BlockingQueue<Long> arrivals)
            throws InterruptedException {
        LongStream.Builder fromAck = LongStream.builder();
        LongStream.Builder fromPut = LongStream.builder();
        long startedNanos = System.nanoTime();
        do {
            long sentNanos = System.nanoTime();
            long ackNanos = target.put(KEY, value)
                    .thenApply(unused -> System.nanoTime())
                    .join();
            for (int received = 0; received < watchers; received++) {
                Long arrival = arrivals.poll(PeerCalls.TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
                if (arrival == null) {
                    throw new IllegalStateException("only " + received + " of " + watchers + " watchers got an event");
                }
                fromAck.add(arrival - ackNanos);
                fromPut.add(arrival - sentNanos);
            }
        } while (System.nanoTime() - startedNanos < time.toNanos());
        return new WatchLatency(
                (System.nanoTime() - startedNanos) / 1e9,
                fromAck.build().sorted().toArray(),
                fromPut.build().sorted().toArray());
    }
}
