package io.ringkv.server.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Estimates how fast a disk is filling by comparing its free space with that of up to an hour ago. Log truncation and
 * snapshot replacement make the free space fluctuate, so a few minutes are not enough. Does no I/O; not thread-safe.
 */
final class DiskTrend {
    /** Interval between retained samples. */
    static final long SAMPLE_MILLIS = 60_000;

    /** Number of retained samples: one hour. */
    static final int SAMPLES_MAX = 60;

    /** Number of samples needed for an estimate. */
    static final int SAMPLES_MIN = 10;

    private static final long MILLIS_PER_SECOND = 1_000;

    private record Sample(long atMillis, long freeBytes) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Records a sample, unless the previous one is too recent. */
    void sample(long nowMillis, long freeBytes) {
        Sample newest = samples.peekLast();
        if (newest != null && nowMillis - newest.atMillis() < SAMPLE_MILLIS) {
            return;
        }
        samples.addLast(new Sample(nowMillis, freeBytes));
        if (samples.size() > SAMPLES_MAX) {
            samples.removeFirst();
        }
    }

    /** Seconds until the disk is full at the observed rate; null if it is not filling or there are too few samples. */
    @Nullable
    Long fullInSeconds() {
        Sample oldest = samples.peekFirst();
        Sample newest = samples.peekLast();
        if (oldest == null || newest == null || samples.size() < SAMPLES_MIN) {
            return null;
        }
        long filledBytes = oldest.freeBytes() - newest.freeBytes();
        if (filledBytes <= 0) {
            return null;
        }
        double bytesPerMilli = (double) filledBytes / (newest.atMillis() - oldest.atMillis());
        return (long) (newest.freeBytes() / bytesPerMilli / MILLIS_PER_SECOND);
    }
}
