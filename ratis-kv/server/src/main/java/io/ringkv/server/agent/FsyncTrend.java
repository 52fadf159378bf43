package io.ringkv.server.agent;

import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.rpc.FsyncTimes;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Derives the recent fsync times from the histogram of all fsyncs. It reports the medians of two periods, so that the
 * manager can tell a slow disk from a single stall. Does no I/O; not thread-safe.
 */
final class FsyncTrend {

    /** A period lasts at least this long, and until it has enough fsyncs for a median. */
    private static final long PERIOD_MILLIS = 1_500;

    private static final int PERIOD_FSYNCS = 3;

    /** Older times say nothing about the disk of a server that has been idle since. */
    private static final long VALID_MILLIS = 60_000;

    private static final double[] BOUNDS_SECONDS = LatencyHistogram.boundsSeconds();

    private List<Long> countsAtStart = List.of();
    private long startMillis;
    private int previousMillis = -1;
    private int latestMillis = -1;

    /**
     * Takes a sample, and returns the recent times if there are any.
     *
     * @param counts the fsyncs in each bucket since the server started
     */
    Optional<FsyncTimes> sample(long nowMillis, List<Long> counts) {
        long[] added = IntStream.range(0, counts.size())
                .mapToLong(bucket -> counts.get(bucket) - (countsAtStart.isEmpty() ? 0 : countsAtStart.get(bucket)))
                .toArray();
        long total = Arrays.stream(added).sum();
        if (nowMillis - startMillis >= VALID_MILLIS) {
            latestMillis = -1;
        }
        if (total >= PERIOD_FSYNCS && (latestMillis < 0 || nowMillis - startMillis >= PERIOD_MILLIS)) {
            previousMillis = latestMillis;
            latestMillis = medianMillis(added, total);
            countsAtStart = List.copyOf(counts);
            startMillis = nowMillis;
        }
        return Math.min(previousMillis, latestMillis) < 0
                ? Optional.empty()
                : Optional.of(FsyncTimes.newBuilder()
                        .setLowerMillis(Math.min(previousMillis, latestMillis))
                        .setHigherMillis(Math.max(previousMillis, latestMillis))
                        .build());
    }

    private static int medianMillis(long[] counts, long total) {
        int bucket = 0;
        for (long seen = counts[0]; 2 * seen < total; seen += counts[bucket]) {
            bucket++;
        }
        return bucket == 0 ? 0 : (int) Math.round(BOUNDS_SECONDS[bucket - 1] * 1_000);
    }
}
