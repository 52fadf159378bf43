package io.ringkv.metrics;

import java.util.Arrays;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Counts durations in fixed buckets. Unlike a Micrometer timer it reads no clock and keeps no maximum, so recording
 * costs two additions, without a lock or an allocation. Thread-safe.
 */
public final class LatencyHistogram {

    /** The inclusive upper bounds of all buckets but the last. They are part of the protocol: see {@code Traffic}. */
    private static final long[] BOUNDS_NANOS = LongStream.of(
                    100,
                    250,
                    500,
                    1_000,
                    2_500,
                    5_000,
                    10_000,
                    25_000,
                    50_000,
                    100_000,
                    250_000,
                    500_000,
                    1_000_000,
                    2_500_000,
                    5_000_000,
                    10_000_000)
            .map(micros -> micros * 1_000)
            .toArray();

    /** The number of buckets. */
    public static final int BUCKETS = BOUNDS_NANOS.length + 1;

    private static final double NANOS_PER_SECOND = 1e9;

    private final LongAdder[] buckets =
            Stream.generate(LongAdder::new).limit(BUCKETS).toArray(LongAdder[]::new);

    /** In nanoseconds, the sum for thousands of concurrent requests would overflow within months. */
    private final LongAdder sumMicros = new LongAdder();

    /** The inclusive upper bound of each bucket; the last is infinite. */
    public static double[] boundsSeconds() {
        double[] bounds = new double[BUCKETS];
        Arrays.setAll(
                bounds, i -> i < BOUNDS_NANOS.length ? BOUNDS_NANOS[i] / NANOS_PER_SECOND : Double.POSITIVE_INFINITY);
        return bounds;
    }

    /** Counts one duration; a negative one counts as zero. */
    public void record(long nanos) {
        int bucket = 0;
        while (bucket < BOUNDS_NANOS.length && nanos > BOUNDS_NANOS[bucket]) {
            bucket++;
        }
        buckets[bucket].increment();
        sumMicros.add(Math.max(0, nanos) / 1_000);
    }

    /** The count of each bucket, without those of lower buckets. */
    public long[] counts() {
        return Arrays.stream(buckets).mapToLong(LongAdder::sum).toArray();
    }

    double sumSeconds() {
        return sumMicros.sum() / 1e6;
    }
}
