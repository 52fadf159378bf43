package io.ringkv.app;

import java.util.OptionalLong;

/**
 * Detects that the wall clock was set back, by comparing it with a monotonic clock. Such a step is worth reporting
 * because it confuses readers of logs. Does no I/O. Not thread-safe.
 */
public final class SetBackDetector {
    private static final long NANOS_PER_MILLI = 1_000_000;

    private final long toleranceMillis;
    private long wallMillis;
    private long nanos;

    /**
     * Starts from the given readings.
     *
     * @param toleranceMillis steps up to this size are ignored, because clock synchronization makes small ones all the
     *     time
     * @param wallMillis the wall clock, in milliseconds since 1970
     * @param nanos the monotonic clock
     */
    public SetBackDetector(long toleranceMillis, long wallMillis, long nanos) {
        this.toleranceMillis = toleranceMillis;
        this.wallMillis = wallMillis;
        this.nanos = nanos;
    }

    /**
     * Compares the two clocks.
     *
     * @return the milliseconds by which the wall clock was set back since the last call; empty if it was not
     */
    public OptionalLong look(long wallMillisNow, long nanosNow) {
        long expectedMillis = wallMillis + (nanosNow - nanos) / NANOS_PER_MILLI;
        wallMillis = wallMillisNow;
        nanos = nanosNow;
        long backMillis = expectedMillis - wallMillisNow;
        return backMillis > toleranceMillis ? OptionalLong.of(backMillis) : OptionalLong.empty();
    }
}
