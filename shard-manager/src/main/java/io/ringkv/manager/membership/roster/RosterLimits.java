package io.ringkv.manager.membership.roster;

import java.time.Duration;

/**
 * Timeouts and thresholds for membership changes.
 *
 * @param replaceAfterMillis a member that does not answer for so long is replaced by a standby
 * @param changeMillis a change that takes longer is aborted
 * @param silentMillis a voter that has not answered for this long does not count as healthy
 * @param behindEntries nor does one that lacks so many committed entries
 * @param standbySilentMillis a standby that has sent no heartbeat for this long is not added
 */
public record RosterLimits(
        long replaceAfterMillis, long changeMillis, long silentMillis, long behindEntries, long standbySilentMillis) {

    /** The defaults. */
    public static final RosterLimits DEFAULTS = new RosterLimits(
            /* replaceAfterMillis= */ Duration.ofMinutes(1).toMillis(),
            /* changeMillis= */ Duration.ofSeconds(30).toMillis(),
            /* silentMillis= */ Duration.ofSeconds(1).toMillis(),
            /* behindEntries= */ 1_000,
            /* standbySilentMillis= */ Duration.ofSeconds(5).toMillis());

    /** @throws IllegalArgumentException if a number is below 1 */
    public RosterLimits {
        if (replaceAfterMillis < 1
                || changeMillis < 1
                || silentMillis < 1
                || behindEntries < 1
                || standbySilentMillis < 1) {
            throw new IllegalArgumentException("membership limits: " + replaceAfterMillis + ", " + changeMillis + ", "
                    + silentMillis + ", " + behindEntries + ", " + standbySilentMillis + " (expected: 1 or more each)");
        }
    }

    /** Returns a copy with another time after which members are replaced. */
    public RosterLimits withReplaceAfterMillis(long millis) {
        return new RosterLimits(millis, changeMillis, silentMillis, behindEntries, standbySilentMillis);
    }

    /** Returns a copy with another time for one change. */
    public RosterLimits withChangeMillis(long millis) {
        return new RosterLimits(replaceAfterMillis, millis, silentMillis, behindEntries, standbySilentMillis);
    }
}
