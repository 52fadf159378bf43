package io.ringkv.support.time;

import java.util.OptionalLong;

/**
 * Estimates how long a transfer will still take, from its rate in the last quarter to half of its time so far. The
 * first seconds are several times slower, because the JIT compilers and the connections are starting. Not thread-safe.
 */
public final class TimeLeft {
    private static final long WARM_UP_NANOS = 5_000_000_000L;

    private record Mark(long nanos, long bytes) {}

    private Mark older = new Mark(0, 0);
    private Mark newer = older;

    /** Call it whenever there is progress. */
    public void note(long bytes, long elapsedNanos) {
        if (elapsedNanos > newer.nanos + newer.nanos / 3) {
            older = newer;
            newer = new Mark(elapsedNanos, bytes);
        }
    }

    /** Empty during the warm-up, without recent progress, and if the total is unknown or reached. */
    public OptionalLong millis(long bytes, long totalBytes, long elapsedNanos) {
        return elapsedNanos < WARM_UP_NANOS || bytes <= older.bytes || bytes >= totalBytes
                ? OptionalLong.empty()
                : OptionalLong.of(
                        Math.round((elapsedNanos - older.nanos) / 1e6 * (totalBytes - bytes) / (bytes - older.bytes)));
    }
}
