package io.ringkv.client.connection;

/**
 * Measures how long a peer has been idle, counting only time in which this process was running. A process that was
 * paused must not blame its peers for the pause. Not thread-safe.
 */
public final class IdleTimer {

    private final long tickNanosMax;
    private long silentNanos;
    private long countedAtNanos;

    /** @param tickNanos expected time between two calls of {@link #count} */
    public IdleTimer(long tickNanos, long nowNanos) {
        this.tickNanosMax = 2 * tickNanos;
        this.countedAtNanos = nowNanos;
    }

    /** Resets the timer because something was received. */
    public void reset() {
        silentNanos = 0;
    }

    /** Adds the time since the last call, capped at two ticks, and returns the total since the last reset. */
    public long count(long nowNanos) {
        silentNanos += Math.min(Math.max(0, nowNanos - countedAtNanos), tickNanosMax);
        countedAtNanos = nowNanos;
        return silentNanos;
    }
}
