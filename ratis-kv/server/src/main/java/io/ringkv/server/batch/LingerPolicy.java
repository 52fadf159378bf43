package io.ringkv.server.batch;

/**
 * Decides when the queued operations of a shard are proposed as one entry. Pure: the time is passed in.
 *
 * <p>While an entry is in flight, all operations wait. If it completes with {@code k} operations while {@code q} more
 * are queued, closed-loop callers will soon have sent {@code k + q}. The next entry waits for that many, but no longer
 * than the linger time, and no longer than the completed entry took from proposal to results. Without this wait, the
 * callers split into two alternating cohorts with entries half as large, and an entry costs far more than an operation.
 *
 * <p>A single caller never waits, because after an entry of one operation only one operation is expected. If the
 * expected callers do not come back, a write waits at most as long as if it had just missed an entry: about a
 * millisecond on an idle cluster, and up to the linger time on a loaded one, where large entries matter most.
 *
 * @param expectedOperations propose as soon as this many operations are queued; 1 or more
 * @param untilNanos clock reading at which the queued operations are proposed regardless of their number
 */
public record LingerPolicy(int expectedOperations, long untilNanos) {

    /**
     * An entry with this many operations does not wait for more: its fixed cost is small next to theirs, and further
     * operations can queue up while it is replicated. An entry costs about as much as fifty operations
     * (docs/performance.md).
     */
    static final int LARGE_ENOUGH = 128;

    /** There is nothing to propose. */
    public static final long NOTHING = -1;

    /** Propose now. */
    public static final long NOW = 0;

    public LingerPolicy {
        if (expectedOperations < 1) {
            throw new IllegalArgumentException("expected operations: " + expectedOperations + " (expected: >= 1)");
        }
    }

    /**
     * The policy at startup and after a failure: nothing is known about the callers, so the first operation is proposed
     * immediately.
     */
    public static LingerPolicy eager(long nowNanos) {
        return new LingerPolicy(1, nowNanos);
    }

    /**
     * After an entry completed.
     *
     * @param completed operations of that entry
     * @param waiting operations that waited at that moment, before any caller saw its result
     * @param tookNanos time from the entry's proposal to its results
     */
    public static LingerPolicy afterEntry(
            int completed, int waiting, long tookNanos, BatchLimits limits, long nowNanos) {
        long expected = Math.min((long) completed + waiting, Math.min(LARGE_ENOUGH, limits.entryOperationsMax()));
        long linger = Math.max(0, Math.min(tookNanos, limits.lingerNanos()));
        return new LingerPolicy((int) Math.max(1, expected), nowNanos + linger);
    }

    /**
     * Decides what to do with the queued operations when no entry is in flight.
     *
     * @param waitingOperations number of queued operations
     * @param waitingBytes their total size
     * @return {@link #NOTHING}, {@link #NOW}, or the nanoseconds after which to ask again
     */
    public long delayNanos(int waitingOperations, long waitingBytes, BatchLimits limits, long nowNanos) {
        if (waitingOperations == 0) {
            return NOTHING;
        }
        boolean enough = waitingOperations >= expectedOperations || waitingBytes >= limits.entryBytesMax();
        // Readings of a monotonic clock may only be compared by their difference.
        return enough ? NOW : Math.max(NOW, untilNanos - nowNanos);
    }
}
