package io.ringkv.metrics;

import java.util.Locale;

/** Chooses the slow requests that get a line in the log. Thread-safe. */
public final class SlowRequestLines {
    /** The result of {@link #take} for a request that gets no line. */
    public static final long SKIPPED = -1;

    /** In an overload all requests are slow, and logging them would add to it. */
    private static final long INTERVAL_NANOS = 1_000_000_000;

    private long lastAtNanos;
    private long lastTookNanos;
    private long skipped;

    /**
     * Returns how many requests were skipped since the last line, or {@link #SKIPPED}. A request that took twice as
     * long as the last one in the log need not wait, or the first of a stall would hide its worst.
     */
    public synchronized long take(long nowNanos, long tookNanos) {
        if (tookNanos < 2 * lastTookNanos && nowNanos - lastAtNanos < INTERVAL_NANOS) {
            skipped++;
            return SKIPPED;
        }
        lastAtNanos = nowNanos;
        lastTookNanos = tookNanos;
        long before = skipped;
        skipped = 0;
        return before;
    }

    /** Formats a duration for such a line. */
    public static String millis(long nanos) {
        return String.format(Locale.ROOT, "%.1fms", nanos / 1e6);
    }
}
