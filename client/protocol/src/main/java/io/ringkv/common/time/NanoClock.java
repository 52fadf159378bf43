package io.ringkv.common.time;

/**
 * A monotonic clock for durations and deadlines. Its origin is arbitrary and its readings may be negative. Unlike the
 * wall clock, it cannot be set back.
 */
@FunctionalInterface
public interface NanoClock {

    /** The current reading, in nanoseconds. Compare readings by their difference only. */
    long nanos();

    /** The clock of this machine. */
    static NanoClock system() {
        return System::nanoTime;
    }
}
