package io.ringkv.manager.operation;

import java.time.Duration;

/**
 * Timeouts and thresholds of the {@link OperationDriver}. The timers restart when the leading manager changes.
 *
 * @param voterSilentMillis a voter that has not answered the leader for so long keeps a step from beginning
 * @param voterBehindEntries so does one that lacks more committed entries than this
 * @param stepMillis after so long a step is aborted and the operation undone
 * @param addMillis the same for catching up the target, if the shard holds little; see {@link #addMillis(long)}
 * @param cleanMillis after so long a deletion is no longer waited for; the server is told to do it all the same
 * @param transferMillis after so long another voter is asked to lead
 * @param backoffMillis pause before the second attempt; twice as long before the third
 */
public record DriverLimits(
        long voterSilentMillis,
        long voterBehindEntries,
        long stepMillis,
        long addMillis,
        long cleanMillis,
        long transferMillis,
        long backoffMillis) {

    /** A copy that is slower hangs, or does not get its share of a server that sends several at once. */
    private static final long SLOWEST_COPY_BYTES_PER_MILLI = 4 << 10;

    /** Usual values. */
    public static final DriverLimits DEFAULTS = new DriverLimits(
            /* voterSilentMillis= */ Duration.ofSeconds(1).toMillis(),
            /* voterBehindEntries= */ 1_000,
            /* stepMillis= */ Duration.ofSeconds(30).toMillis(),
            /* addMillis= */ Duration.ofMinutes(10).toMillis(),
            /* cleanMillis= */ Duration.ofSeconds(10).toMillis(),
            /* transferMillis= */ Duration.ofSeconds(5).toMillis(),
            /* backoffMillis= */ Duration.ofSeconds(1).toMillis());

    /** @throws IllegalArgumentException if a number is below 1 */
    public DriverLimits {
        if (voterSilentMillis < 1
                || voterBehindEntries < 1
                || stepMillis < 1
                || addMillis < 1
                || cleanMillis < 1
                || transferMillis < 1
                || backoffMillis < 1) {
            throw new IllegalArgumentException("driver limits: silent " + voterSilentMillis + ", behind "
                    + voterBehindEntries + ", step " + stepMillis + ", add " + addMillis + ", clean " + cleanMillis
                    + ", transfer " + transferMillis + ", backoff " + backoffMillis + " (expected: 1 or more each)");
        }
    }

    /** How long catching up the target may take that has to be sent so much data: 1 s more for each 4 MiB. */
    long addMillis(long dataBytes) {
        return addMillis + dataBytes / SLOWEST_COPY_BYTES_PER_MILLI;
    }

    /** How long a split waits for the voters to copy half of so much data. */
    long copyMillis(long dataBytes) {
        return stepMillis + dataBytes / SLOWEST_COPY_BYTES_PER_MILLI;
    }

    /** Returns a copy with other times after which steps are aborted. */
    public DriverLimits withTimeouts(long newStepMillis, long newAddMillis) {
        return new DriverLimits(
                voterSilentMillis,
                voterBehindEntries,
                newStepMillis,
                newAddMillis,
                cleanMillis,
                transferMillis,
                backoffMillis);
    }
}
