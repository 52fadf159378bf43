package io.ringkv.raft.snapshot;

import io.ringkv.raft.snapshot.LogStatus.Log;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a log has become long enough for a snapshot. Pure. It has four goals:
 *
 * <ol>
 *   <li><b>A restart replays little:</b> {@code REPLAY} where a snapshot is cheap, and otherwise {@code LOG_SIZE}.
 *   <li><b>The logs fit into the heap:</b> {@code HEAP}.
 *   <li><b>Disk space is bounded:</b> {@code LOG_SIZE} and {@code AGE}.
 *   <li><b>A replica can be built cheaply:</b> {@code NEW_REPLICA}.
 * </ol>
 *
 * <p>The limits grow with the bytes that a snapshot writes, so snapshots write at most about as many bytes as the log.
 */
public record SnapshotPolicy(SnapshotSchedule schedule) {
    /**
     * A leader waits for this multiple of each limit. So the replicas of a group, which count the same entries, do not
     * all write at once, and one that has finished is available to lead.
     */
    private static final double LEADER_FACTOR = 1.25;

    /** Replaying a byte of the log costs about as much as writing or loading this many in a snapshot. */
    private static final double REPLAY_COST = 64;

    /** The age limit applies as it is to a snapshot of this size, however little was written. */
    private static final double BYTES_ALWAYS_WORTH_WRITING = 1 << 20;

    /**
     * A small state is written at this fraction of the limit on entries, but not for so few that they are replayed in
     * no time.
     */
    private static final double REPLAY_FRACTION = 1.0 / 32;

    private static final long REPLAY_ENTRIES_MIN = 1_000;

    /** However cheap, a snapshot costs several fsyncs, and a busy shard has the entries for one every second. */
    public static final long INTERVAL_MILLIS_MIN = 10_000;

    /** The multiple of each limit that applies to a replica. */
    public static double factor(boolean leads) {
        return leads ? LEADER_FACTOR : 1;
    }

    /** Why a snapshot that writes the whole state, of this size, should begin now; null if none should. */
    public @Nullable SnapshotReason forWholeState(LogStatus status, long stateBytes) {
        Log log = status.sinceRegular();
        double factor = factor(status.leads());
        SnapshotReason reason = forLog(status, stateBytes, factor);
        return reason == null
                        && log.entries() >= factor * Math.max(REPLAY_ENTRIES_MIN, schedule.entries() * REPLAY_FRACTION)
                        && log.bytes() >= factor * stateBytes
                        && log.millis() >= factor * INTERVAL_MILLIS_MIN
                ? SnapshotReason.REPLAY
                : reason;
    }

    /**
     * Why a snapshot that writes only the recent changes should begin now; null if none should.
     *
     * @param isTakenAnyway whether one is written for another reason, so that a leader gains nothing by waiting longer
     */
    public @Nullable SnapshotReason forRecentChanges(LogStatus status, boolean isTakenAnyway) {
        Log log = status.sinceLatest();
        SnapshotReason reason = forLog(status, 0, factor(status.leads() && !isTakenAnyway));
        return reason == null
                        && !isTakenAnyway
                        && (status.slowsRestart()
                                || (log.bytes() >= SnapshotPressure.REPLAY_BYTES_MIN
                                        && log.millis() >= INTERVAL_MILLIS_MIN))
                ? SnapshotReason.REPLAY
                : reason;
    }

    /**
     * Whether a new replica, which gets the latest snapshot and replays the log after it, should wait for a newer one.
     */
    public boolean isWorthTakingForNewReplica(LogStatus status, long writtenBytes) {
        return isLong(status.sinceRegular(), writtenBytes, 1 / REPLAY_COST);
    }

    private @Nullable SnapshotReason forLog(LogStatus status, long writtenBytes, double factor) {
        Log log = status.sinceRegular();
        if (status.requested() != null || log.entries() <= 0) {
            return status.requested();
        }
        if (status.fillsHeap()) {
            return SnapshotReason.HEAP;
        }
        if (isLong(log, writtenBytes, factor)) {
            return SnapshotReason.LOG_SIZE;
        }
        // Otherwise one put an hour would write a state of any size every hour.
        double stretch = Math.max(1, writtenBytes / (BYTES_ALWAYS_WORTH_WRITING + log.bytes() * REPLAY_COST));
        return log.millis() >= schedule.ageMillis() * factor * stretch ? SnapshotReason.AGE : null;
    }

    private boolean isLong(Log log, long writtenBytes, double factor) {
        double scale = factor * Math.max(1.0, (double) writtenBytes / schedule.bytes());
        return log.entries() > 0
                && (log.entries() >= schedule.entries() * scale || log.bytes() >= schedule.bytes() * scale);
    }
}
