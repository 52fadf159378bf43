package io.ringkv.common.wire;

/**
 * The deadline of a key, as it is stored and sent: 0 for none, a shard time, or a wall-clock time plus 2^50. Shard time
 * stops while a shard has no leader, and wall-clock time does not. All deadlines of the first kind sort before all of
 * the second.
 */
public final class ExpiryTime {
    private static final long WALL_CLOCK = 1L << 50;

    private ExpiryTime() {}

    /** The deadline for a time in milliseconds since 1970. */
    public static long ofWallClock(long epochMillis) {
        return WALL_CLOCK + epochMillis;
    }

    /** The inverse of {@link #ofWallClock}. */
    public static long epochMillis(long deadline) {
        return deadline - WALL_CLOCK;
    }

    public static boolean isWallClock(long deadline) {
        return deadline >= WALL_CLOCK;
    }

    public static boolean isShardTime(long deadline) {
        return deadline != 0 && !isWallClock(deadline);
    }

    /** The present time on the clock of a deadline. */
    public static long now(long deadline, long shardTimeMillis, long epochMillis) {
        return isWallClock(deadline) ? ofWallClock(epochMillis) : shardTimeMillis;
    }

    /**
     * How long ago something happened, given the difference on both clocks. Shard time loses the time around elections,
     * and a wall clock may be set back, so the larger one counts.
     */
    public static long age(long shardMillis, long wallMillis) {
        return Math.max(0, Math.max(shardMillis, wallMillis));
    }
}
