package io.ringkv.server.main;

import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;

/**
 * Decides when a starting server stops waiting for its replicas. The timeout starts again whenever they apply entries,
 * because clients would make a server that is still catching up so slow that their calls time out. Not thread-safe.
 */
final class StartDeadline {
    private final NanoClock clock;
    private final long timeoutMillis;

    private Deadline deadline;
    private long applied;

    StartDeadline(NanoClock clock, long timeoutMillis) {
        this.clock = clock;
        this.timeoutMillis = timeoutMillis;
        this.deadline = Deadline.afterMillis(clock, timeoutMillis);
    }

    /**
     * Stays true once it has been.
     *
     * @param appliedBehind the sum of the applied indexes of the replicas that are catching up
     */
    boolean isExpired(long appliedBehind) {
        if (deadline.isExpired(clock)) {
            return true;
        }
        if (appliedBehind > applied) {
            deadline = Deadline.afterMillis(clock, timeoutMillis);
        }
        applied = appliedBehind;
        return false;
    }
}
