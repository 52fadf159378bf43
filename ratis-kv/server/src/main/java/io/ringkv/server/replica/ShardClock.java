package io.ringkv.server.replica;

import io.ringkv.common.time.NanoClock;

/**
 * The logical time of a shard, used for all expiry: the milliseconds for which it has had a leader. A leader continues
 * from the applied shard time using a monotonic clock, so the time stops while there is no leader and never jumps.
 *
 * <p>It does not jump after a pause of the leader's process either: at most {@value #MAX_STEP_MILLIS} ms pass between
 * two readings. Otherwise idle sessions and leases would expire as soon as the process resumes, before the requests
 * waiting in its connections are read. A leader reads the clock for each entry, and four times a second.
 *
 * <p>Thread-safe.
 */
final class ShardClock {
    /** Maximum advance between two readings. */
    static final long MAX_STEP_MILLIS = 1_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    private long baseMillis;
    private final NanoClock clock;
    private long lastReadNanos;
    private long elapsedNanos;

    /**
     * Begins now.
     *
     * @param baseMillis shard time of the state when this replica became ready to lead
     */
    ShardClock(long baseMillis, NanoClock clock) {
        this.baseMillis = baseMillis;
        this.clock = clock;
        this.lastReadNanos = clock.nanos();
    }

    /** Like {@link #millis}, but continues from the applied shard time if the end of a restore has advanced it. */
    synchronized long millisFrom(long appliedMillis) {
        long now = millis();
        baseMillis += Math.max(0, appliedMillis - now);
        return Math.max(now, appliedMillis);
    }

    /** Shard time now; never below what it was before. */
    synchronized long millis() {
        long now = clock.nanos();
        long passed = now - lastReadNanos;
        lastReadNanos = now;
        elapsedNanos += Math.max(0, Math.min(passed, MAX_STEP_MILLIS * NANOS_PER_MILLI));
        return baseMillis + elapsedNanos / NANOS_PER_MILLI;
    }
}
