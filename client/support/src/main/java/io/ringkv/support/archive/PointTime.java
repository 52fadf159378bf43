package io.ringkv.support.archive;

import io.ringkv.rpc.ArchiveRecord;
import io.ringkv.support.time.MajorityClock;
import java.time.Duration;
import java.time.Instant;

/**
 * When a point was taken, by two clocks, either of which may be wrong. Pure.
 *
 * @param label by the clock of the machine that wrote the archive
 * @param byCluster the label if the cluster did not tell
 * @param ageLimit at this age, the next point was overdue
 */
public record PointTime(Instant label, Instant byCluster, Duration ageLimit) {
    private static final Duration AGE_LIMIT_MIN = Duration.ofMinutes(10);

    static PointTime of(ArchiveRecord.Point point) {
        long cluster = point.getClusterTimeMillis();
        return new PointTime(
                Instant.ofEpochMilli(point.getTimeMillis()),
                Instant.ofEpochMilli(cluster == 0 ? point.getTimeMillis() : cluster),
                Duration.ofMillis(Math.max(AGE_LIMIT_MIN.toMillis(), point.getAgeLimitMillis())));
    }

    /** The age limit of the points of an archive that gets one at this interval. */
    static Duration ageLimit(Duration pointEvery) {
        return Duration.ofMillis(Math.max(AGE_LIMIT_MIN.toMillis(), pointEvery.toMillis() * 3 / 2));
    }

    /** The time from which its age counts, so that a clock that was ahead cannot make it look recent. */
    public Instant earliest() {
        return label.isBefore(byCluster) ? label : byCluster;
    }

    /** A point in the future does not count, because this machine's clock would then hide its age. */
    public boolean isRecent(Instant now, Duration maxAge) {
        return Duration.between(earliest(), now).abs().compareTo(maxAge) <= 0;
    }

    /** Whether both clocks say that it is not after a time, and not longer before it than its age limit. */
    boolean isShortlyBefore(Instant wanted) {
        return isShortlyBefore(label, wanted, 0) && isShortlyBefore(byCluster, wanted, MajorityClock.TOLERANCE_MILLIS);
    }

    /** Whether only one clock says so, because they differ. */
    boolean isDisputedAt(Instant wanted) {
        return isShortlyBefore(label, wanted, 0) != isShortlyBefore(byCluster, wanted, 0)
                && Duration.between(label, byCluster).abs().toMillis() > MajorityClock.TOLERANCE_MILLIS;
    }

    private boolean isShortlyBefore(Instant taken, Instant wanted, long toleranceMillis) {
        return !taken.minusMillis(toleranceMillis).isAfter(wanted)
                && !taken.plus(ageLimit).plusMillis(toleranceMillis).isBefore(wanted);
    }
}
