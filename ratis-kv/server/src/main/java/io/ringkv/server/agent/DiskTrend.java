package io.ringkv.server.agent;

import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * How fast a disk fills: its free space now compared with that of up to an hour ago. Logs that are cut and snapshots that are
 * replaced make it go up and down, so a few minutes say nothing. Pure but for its own state; used by one thread.
 */
final class DiskTrend {
    /** Time between two looks that are kept. */
    static final long SAMPLE_MILLIS = 60_000;

    /** Looks that are kept: an hour. */
    static final int SAMPLES_MAX = 60;

    /** Nothing is said before there are so many. */
    static final int SAMPLES_MIN = 10;

    private static final long MILLIS_PER_SECOND = 1_000;

    private record Sample(long atMillis, long freeBytes) {}

    private final Deque<Sample> samples = new ArrayDeque<>();

    /** Takes a look in, if the last one was long enough ago. */
    void look(long nowMillis, long freeBytes) {
        Sample newest = samples.peekLast();
        if (newest != null && nowMillis - newest.atMillis() < SAMPLE_MILLIS) {
            return;
        }
        samples.addLast(new Sample(nowMillis, freeBytes));
        if (samples.size() > SAMPLES_MAX) {
            samples.removeFirst();
        }
    }

    /** Seconds until nothing is free, at the pace seen; null if it does not fill, or was not watched for long enough. */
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
