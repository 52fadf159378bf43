package io.ringkv.fairness;

/**
 * Decides from the lag of an event loop whether the CPU is short, and which share of its time a background job may
 * work. The share falls quickly and rises slowly, as the window of TCP does. Pure, and not thread-safe.
 *
 * <p>Invariant: the share is at least {@link #SHARE_MIN}, so every job finishes.
 */
public final class PressureController {
    public static final double SHARE_MIN = 0.25;

    /** About the median latency of a request. A loop that is later than this on average doubles it. */
    private static final long TARGET_NANOS = 1_000_000;

    private static final double DECREASE = 0.5;
    private static final double INCREASE = 0.075;

    /** Starts low, because the replicas of a shard begin their jobs at the same moment, before any lag could show. */
    private double share = SHARE_MIN;

    private boolean isHigh;

    /** Takes the mean lag of the last window. */
    public void observe(long lagNanos) {
        isHigh = lagNanos > TARGET_NANOS;
        share = isHigh ? Math.max(SHARE_MIN, share * DECREASE) : Math.min(1, share + INCREASE);
    }

    public boolean isHigh() {
        return isHigh;
    }

    public double share() {
        return share;
    }
}
