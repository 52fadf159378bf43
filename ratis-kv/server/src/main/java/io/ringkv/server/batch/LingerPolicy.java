package io.ringkv.server.batch;

import static com.google.common.base.Preconditions.checkArgument;

/**
 * Decides when the queued operations of a server are proposed as a round of {@link GroupCommit}. Pure: the time is
 * passed in.
 *
 * <p>While a round is in flight, all operations wait. If it completes with {@code k} operations while {@code q} more
 * are queued, closed-loop callers will soon have sent {@code k + q}. The next round waits for that many, but no longer
 * than the linger time, and no longer than the completed round took from proposal to results. Without this wait, the
 * callers split into two alternating cohorts with entries half as large, and an entry costs far more than an operation.
 *
 * <p>Under a light load nothing waits. If the expected callers do not come back, a write waits at most as long as if it
 * had just missed a round: about a millisecond on an idle cluster, and up to the linger time on a loaded one, where
 * large entries matter most.
 *
 * @param expectedOperations propose as soon as this many operations are queued; 1 or more
 * @param untilNanos clock reading at which the queued operations are proposed regardless of their number
 */
public record LingerPolicy(int expectedOperations, long untilNanos) {

    /**
     * An entry with this many operations does not wait for more: its fixed cost is small next to theirs, and further
     * operations can queue up while it is replicated. An entry costs about as much as fifty operations.
     */
    static final int LARGE_ENOUGH = 128;

    /** With fewer callers the server is not short of CPU time, so that a larger entry would not repay the wait. */
    private static final int WORTH_WAITING = 8;

    /** There is nothing to propose. */
    public static final long NOTHING = -1;

    /** Propose now. */
    public static final long NOW = 0;

    public LingerPolicy {
        checkArgument(expectedOperations >= 1, "expected operations: %s (expected: >= 1)", expectedOperations);
    }

    /**
     * The policy at startup and after a failure: nothing is known about the callers, so the first operation is proposed
     * immediately.
     */
    public static LingerPolicy eager(long nowNanos) {
        return new LingerPolicy(1, nowNanos);
    }

    /**
     * The policy after a round has ended.
     *
     * @param entries entries of that round
     * @param completed their operations
     * @param waiting operations that were queued at that moment, before any caller saw its result
     * @param tookNanos time from the proposal to the results
     */
    public static LingerPolicy afterRound(
            int entries, int completed, int waiting, long tookNanos, BatchLimits limits, long nowNanos) {
        long expected = Math.min((long) completed + waiting, (long) entries * largeEnough(limits));
        long linger = Math.max(0, Math.min(tookNanos, limits.lingerNanos()));
        return new LingerPolicy(
                completed + waiting < WORTH_WAITING ? 1 : (int) Math.max(1, expected), nowNanos + linger);
    }

    /** Whether the queued operations of one shard make an entry that should not wait for more. */
    public static boolean isLarge(int operations, long bytes, BatchLimits limits) {
        return operations >= largeEnough(limits) || bytes >= limits.entryBytesMax();
    }

    private static int largeEnough(BatchLimits limits) {
        return Math.min(LARGE_ENOUGH, limits.entryOperationsMax());
    }

    /**
     * What to do with the queued operations when no round is in flight.
     *
     * @return {@link #NOTHING}, {@link #NOW}, or the nanoseconds after which to ask again
     */
    public long delayNanos(int waitingOperations, long nowNanos) {
        if (waitingOperations == 0) {
            return NOTHING;
        }
        // Readings of a monotonic clock may only be compared by their difference.
        return waitingOperations >= expectedOperations ? NOW : Math.max(NOW, untilNanos - nowNanos);
    }
}
