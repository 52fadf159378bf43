package io.ringkv.raft.snapshot;

/**
 * Decides when a snapshot is due. Pure; times and counts are handed in.
 *
 * <p>What is weighed: without a snapshot, the log grows and a restart replays all of it; a snapshot writes the whole
 * state. The limits on entries and bytes therefore grow with the size of the last snapshot, so that at most about as many
 * bytes are written for snapshots as for the log. The age limit is for replicas that change little. A state that is smaller
 * than the log since its snapshot does not wait for the limits ({@link #dueForSmallState}).
 *
 * @param entries entries since the last snapshot, for a state of up to {@code bytes}
 * @param bytes bytes of the log since the last snapshot, for a state of up to as many bytes
 * @param ageMillis age of the last snapshot, when anything happened since; more for a state that is much larger
 *     than its log
 */
public record SnapshotSchedule(long entries, long bytes, long ageMillis) {
    /** The limits meant for use: a restart replays for a few seconds at most. */
    public static final SnapshotSchedule DEFAULT = new SnapshotSchedule(100_000, 64L << 20, 3_600_000);

    /**
     * Replaying the log costs about ten times as much as loading the same bytes from a snapshot, and far more for small
     * entries. So a snapshot pays off much earlier before a copy than for a possible restart.
     */
    private static final double PART_WORTH_COPYING = 1.0 / 64;

    /**
     * A leader snapshots later than its followers, which count the same entries. So the replicas of a group do not all
     * write a large snapshot at once, and one that has finished is available to lead.
     */
    private static final double PART_OF_LEADER = 1.25;

    /**
     * Fraction of the entry limit that applies to a small state, because a shard may have to wait for a restarted
     * replica's replay.
     */
    private static final double PART_FOR_SMALL_STATE = 1.0 / 32;

    /** The age limit applies as it is to a state of this size, however little was written. */
    private static final double BYTES_ALWAYS_WORTH_WRITING = 1 << 20;

    /** So many entries are replayed in no time, whatever the limit is. */
    private static final long LEAST_ENTRIES_FOR_SMALL_STATE = 1_000;

    /** However small, a snapshot costs several fsyncs, and a busy shard has the entries for one every second. */
    private static final long LEAST_AGE_FOR_SMALL_STATE_MILLIS = 10_000;

    /** @throws IllegalArgumentException if a limit is not positive */
    public SnapshotSchedule {
        if (entries < 1 || bytes < 1 || ageMillis < 1) {
            throw new IllegalArgumentException("snapshot limits: " + entries + " entries, " + bytes + " bytes, "
                    + ageMillis + " ms (expected: 1 or more)");
        }
    }

    /**
     * Whether a snapshot should be taken now.
     *
     * @param entriesSince entries applied since the last snapshot
     * @param bytesSince their bytes
     * @param ageSinceMillis time since the last snapshot, or since the replica was opened
     * @param lastSnapshotBytes size of the last snapshot, 0 = none
     * @param leads whether this replica leads its group
     */
    public boolean due(long entriesSince, long bytesSince, long ageSinceMillis, long lastSnapshotBytes, boolean leads) {
        double part = leads ? PART_OF_LEADER : 1;
        return isLong(entriesSince, bytesSince, lastSnapshotBytes, part)
                || (entriesSince > 0 && ageSinceMillis >= ageMillis * part * ageScale(bytesSince, lastSnapshotBytes));
    }

    /**
     * Stretches the age limit so that, per unstretched period, snapshots write at most 1 MiB plus 64 times the log.
     * Otherwise one put an hour would rewrite a shard of any size every hour.
     */
    private static double ageScale(long bytesSince, long lastSnapshotBytes) {
        return Math.max(1, lastSnapshotBytes / (BYTES_ALWAYS_WORTH_WRITING + bytesSince / PART_WORTH_COPYING));
    }

    /**
     * Whether a snapshot should be taken before it is {@link #due}, as it writes no more than the log did since the last one, and saves
     * a restart thousands of entries. The parameters are the same.
     */
    public boolean dueForSmallState(
            long entriesSince, long bytesSince, long ageSinceMillis, long lastSnapshotBytes, boolean leads) {
        double part = leads ? PART_OF_LEADER : 1;
        return entriesSince >= part * Math.max(LEAST_ENTRIES_FOR_SMALL_STATE, entries * PART_FOR_SMALL_STATE)
                && bytesSince >= part * lastSnapshotBytes
                && ageSinceMillis >= part * LEAST_AGE_FOR_SMALL_STATE_MILLIS;
    }

    /**
     * Whether a snapshot should be taken before the replica is copied to another server, which gets the newest snapshot and
     * replays the log after it.
     *
     * @param entriesSince entries applied since the last snapshot
     * @param bytesSince their bytes
     * @param lastSnapshotBytes size of the last snapshot, 0 = none
     */
    public boolean dueForCopy(long entriesSince, long bytesSince, long lastSnapshotBytes) {
        return isLong(entriesSince, bytesSince, lastSnapshotBytes, PART_WORTH_COPYING);
    }

    private boolean isLong(long entriesSince, long bytesSince, long lastSnapshotBytes, double part) {
        double scale = part * Math.max(1.0, (double) lastSnapshotBytes / bytes);
        return entriesSince > 0 && (entriesSince >= entries * scale || bytesSince >= bytes * scale);
    }
}
