package io.ringkv.rpc.support;

import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * The revisions at which a shard or keyspace continues if it cannot know which ones were issued in its place. They rise
 * with the time, and faster than it writes, so each is above all that has followed an earlier one. For RingKV's own
 * servers and tools; not API. Pure.
 */
public final class ClockRevisions {
    /** Above all revisions of a cluster that was never restored. */
    public static final long FIRST = 1L << 40;

    /** More revisions than a lost side can have issued unseen. It decides the result of a log. */
    public static final long FAILOVER_GAP = 1_000_000_000;

    /** How fast the revision of a keyspace rises from July 2027. */
    public static final long KEYSPACE_REVISIONS_PER_MILLI = 10;

    /**
     * Before any backup was made. A later origin than 1970 keeps revisions short, for clients that hold them in
     * doubles.
     */
    private static final Instant ORIGIN = Instant.parse("2025-01-01T00:00:00Z");

    /**
     * From here on, the revision of a keyspace rises slowly. It reaches 10^14, which Lua prints rounded, in the year
     * 2091.
     */
    private static final Instant SLOW_KEYSPACE_REVISIONS = Instant.parse("2027-07-01T00:00:00Z");

    private ClockRevisions() {}

    public static long ofShard(Instant time) {
        return FIRST + ChronoUnit.MICROS.between(ORIGIN, time);
    }

    /** At first it is that of a shard, which release 0.5 has also given to keyspaces. */
    public static long ofKeyspace(Instant time) {
        return time.isBefore(SLOW_KEYSPACE_REVISIONS)
                ? ofShard(time)
                : ofShard(SLOW_KEYSPACE_REVISIONS)
                        + KEYSPACE_REVISIONS_PER_MILLI * ChronoUnit.MILLIS.between(SLOW_KEYSPACE_REVISIONS, time);
    }

    /** The {@code least_revision} of a failover. It is positive, so that a clock in the past does not prevent one. */
    public static long ofFailover(Instant time) {
        return Math.max(FIRST, ofKeyspace(time));
    }

    /** The same for a fence at this revision, whose successor may have been forced open one gap above it. */
    public static long ofLiftedFence(Instant time, long revision) {
        return Math.max(ofFailover(time), revision + 2 * FAILOVER_GAP);
    }
}
