package io.ringkv.common.time;

/** Exponential backoff. An instance counts consecutive failures and is not thread-safe. */
public final class Backoff {

    private final long first;
    private final long max;
    private int failures;

    /** Both delays have the same unit, which is also that of the results. */
    public Backoff(long first, long max) {
        this.first = first;
        this.max = max;
    }

    /** Returns {@code first} doubled the given number of times, but at most {@code max}. A negative count means 0. */
    public static long delay(long first, long max, int doublings) {
        int shift = Math.max(0, doublings);
        return shift >= Long.numberOfLeadingZeros(first) ? max : Math.min(max, first << shift);
    }

    /** Counts a failure and returns how long to wait. */
    public long failed() {
        failures = Math.min(failures + 1, Long.SIZE);
        return delay(first, max, failures - 1);
    }

    /** Starts again from the first delay. */
    public void succeeded() {
        failures = 0;
    }
}
