package io.ringkv.raft.snapshot;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a replica takes a snapshot, and of which kind. Pure. It has four goals:
 *
 * <ol>
 *   <li><b>A restart replays little:</b> {@code REPLAY} where a snapshot is cheap, and otherwise {@code LOG_SIZE}.
 *   <li><b>The logs fit into the heap:</b> {@code HEAP}.
 *   <li><b>Disk space is bounded:</b> {@code LOG_SIZE} and {@code AGE} for the log, {@code SPACE} for the snapshot.
 *   <li><b>A replica can be built cheaply:</b> {@code NEW_REPLICA} on another server, {@code SPARE} after damage here.
 * </ol>
 *
 * <p>A linked snapshot writes only the recent changes. A copy writes the whole state, so its limits grow with the state:
 * copies write at most about as many bytes as the log.
 */
record SnapshotPolicy(SnapshotSchedule schedule) {
    /**
     * A leader waits for this multiple of each limit. So the replicas of a group, which count the same entries, do not all
     * write at once, and one that has finished is available to lead.
     */
    private static final double PART_OF_LEADER = 1.25;

    /** Replaying a byte of the log costs about as much as writing or loading this many in a snapshot. */
    private static final double REPLAY_COST = 64;

    /** The age limit applies as it is to a copy of this size, however little was written. */
    private static final double BYTES_ALWAYS_WORTH_WRITING = 1 << 20;

    /** A cheap copy is due at this part of the limit on entries, but not for so few that they are replayed in no time. */
    private static final double REPLAY_PART = 1.0 / 32;

    private static final long REPLAY_ENTRIES_MIN = 1_000;

    /** However cheap, a snapshot costs several fsyncs, and a busy shard has the entries for one every second. */
    private static final long REPLAY_MILLIS_MIN = 10_000;

    /** A repair leaves a group with too few voters for a while, and a copy would slow it down. */
    private static final long SPARE_AFTER_MILLIS = 600_000;

    /** Copies begin with room for this many, and end with room for half as many, so that one copy does not end them. */
    private static final double SPARE_ROOM = 4;

    /** The kind of the latest snapshot. */
    enum Latest {
        NONE,
        COPY,
        LINKED
    }

    /** The log since some snapshot, and its age. */
    record Log(long entries, long bytes, long millis) {}

    /**
     * What the policy knows about one replica.
     *
     * @param requested a reason that has been decided already, such as that of a snapshot that failed
     * @param sinceRegular since the last snapshot that was not an interim one
     * @param sinceLatest since the last snapshot of any kind; its age is that of its first byte
     * @param latestBytes the size of the latest snapshot if it is a copy
     * @param isStale whether the latest snapshot has gone unverified for long
     * @param fillsHeap whether all logs together take too much heap, and this one is among the longest
     * @param slowsRestart whether all logs together take too long to replay, and this one is among the longest
     * @param spareRoom how many copies the disk has room for, if the group should have a copy; otherwise 0
     * @param spareMillis for how long that has been above 0
     */
    record Stats(
            @Nullable SnapshotReason requested,
            Log sinceRegular,
            Log sinceLatest,
            Latest latest,
            long latestBytes,
            boolean isStale,
            SnapshotCost cost,
            boolean leads,
            boolean fillsHeap,
            boolean slowsRestart,
            double spareRoom,
            long spareMillis) {}

    /** The multiple of each limit that applies to a replica. */
    static double patience(boolean leads) {
        return leads ? PART_OF_LEADER : 1;
    }

    /** Whether the next snapshot is a copy. */
    boolean copies(Stats stats) {
        return !stats.cost().links()
                || (stats.latest() == Latest.LINKED
                        ? stats.spareRoom() >= SPARE_ROOM && stats.spareMillis() >= SPARE_AFTER_MILLIS
                        : stats.spareRoom() >= SPARE_ROOM / 2);
    }

    /** Why a snapshot should begin now; empty if none should. */
    Optional<SnapshotReason> due(Stats stats) {
        return Optional.ofNullable(stats.requested())
                .or(() -> Optional.ofNullable(forLog(stats)))
                .or(() -> Optional.ofNullable(copies(stats) ? forCopy(stats) : forLinks(stats)));
    }

    /** Whether a new replica, which gets the latest snapshot and replays the log after it, should wait for a newer one. */
    boolean isWorthTakingForNewReplica(Stats stats) {
        return isLong(stats, 1 / REPLAY_COST);
    }

    private @Nullable SnapshotReason forLog(Stats stats) {
        Log log = stats.sinceRegular();
        // At a checkpoint the leader writes a snapshot anyway, and waiting would cost the group a second one.
        double part = patience(stats.leads() && stats.cost() != SnapshotCost.AT_CHECKPOINT);
        if (log.entries() <= 0) {
            return null;
        }
        if (stats.fillsHeap()) {
            return SnapshotReason.HEAP;
        }
        if (isLong(stats, part)) {
            return SnapshotReason.LOG_SIZE;
        }
        // Otherwise one put an hour would copy a shard of any size every hour.
        double stretch = Math.max(1, writtenBytes(stats) / (BYTES_ALWAYS_WORTH_WRITING + log.bytes() * REPLAY_COST));
        return log.millis() >= schedule.ageMillis() * part * stretch ? SnapshotReason.AGE : null;
    }

    private boolean isLong(Stats stats, double part) {
        Log log = stats.sinceRegular();
        double scale = part * Math.max(1.0, (double) writtenBytes(stats) / schedule.bytes());
        return log.entries() > 0
                && (log.entries() >= schedule.entries() * scale || log.bytes() >= schedule.bytes() * scale);
    }

    private long writtenBytes(Stats stats) {
        return copies(stats) ? stats.latestBytes() : 0;
    }

    private @Nullable SnapshotReason forCopy(Stats stats) {
        if (stats.cost() == SnapshotCost.COPIES_AT_CHECKPOINT) {
            return SnapshotReason.CHECKPOINT;
        }
        if (stats.latest() == Latest.LINKED) {
            // A state that has become too small to be linked has left large tables behind.
            return stats.cost().links() ? SnapshotReason.SPARE : SnapshotReason.SPACE;
        }
        Log log = stats.sinceRegular();
        double part = patience(stats.leads());
        return log.entries() >= part * Math.max(REPLAY_ENTRIES_MIN, schedule.entries() * REPLAY_PART)
                        && log.bytes() >= part * stats.latestBytes()
                        && log.millis() >= part * REPLAY_MILLIS_MIN
                ? SnapshotReason.REPLAY
                : null;
    }

    private static @Nullable SnapshotReason forLinks(Stats stats) {
        if (stats.cost() == SnapshotCost.AT_CHECKPOINT) {
            return SnapshotReason.CHECKPOINT;
        }
        Log log = stats.sinceLatest();
        // A split, an upgrade and a group with few voters leave a copy, which takes as much space as the state.
        if (stats.cost() == SnapshotCost.FREES_SPACE || (stats.latest() == Latest.COPY && log.entries() > 0)) {
            return SnapshotReason.SPACE;
        }
        // Each snapshot adds a run on every replica, and the merge of those runs would make the next one due at once.
        if (stats.cost() == SnapshotCost.FREES_LITTLE && log.millis() >= REPLAY_MILLIS_MIN) {
            return SnapshotReason.SPACE;
        }
        if (stats.slowsRestart()
                || (log.bytes() >= SnapshotPressure.REPLAY_BYTES_MIN && log.millis() >= REPLAY_MILLIS_MIN)) {
            return SnapshotReason.REPLAY;
        }
        return stats.latest() == Latest.LINKED && stats.isStale() ? SnapshotReason.SPARE : null;
    }
}
