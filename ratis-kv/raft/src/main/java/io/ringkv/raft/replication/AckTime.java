package io.ringkv.raft.replication;

import java.util.concurrent.TimeUnit;

/**
 * Learns how long a follower takes to acknowledge an entry, so that the leader can tell a pause of the follower from
 * its usual speed on this network, disk and load. Pure, and not thread-safe.
 */
final class AckTime {
    /** A shorter wait would cost a timer for almost every entry, and save less than an fsync takes. */
    static final long LATE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

    /** So few acknowledgements take this many times the usual time that the other followers still get batches. */
    private static final int LATE_FACTOR = 3;

    /** The usual time is a moving average over about this many round trips. */
    private static final int WINDOW = 16;

    private long lateNanos = TimeUnit.MILLISECONDS.toNanos(20);
    private int samples;
    private long sampledNanos;

    /**
     * Takes one sample per round trip, and counts a late one as if it had just been in time. So a long pause does not
     * hide the next one, however many requests it has delayed.
     */
    void acknowledged(long sentNanos, long now) {
        if (samples > 0 && sentNanos - sampledNanos < 0) {
            return;
        }
        sampledNanos = now;
        samples = Math.min(samples + 1, WINDOW);
        lateNanos += (LATE_FACTOR * Math.min(now - sentNanos, lateAfterNanos()) - lateNanos) / samples;
    }

    /** An acknowledgement is late if it takes longer than this. */
    long lateAfterNanos() {
        return Math.max(LATE_MIN_NANOS, lateNanos);
    }
}
