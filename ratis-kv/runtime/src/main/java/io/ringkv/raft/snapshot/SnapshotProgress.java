package io.ringkv.raft.snapshot;

import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.RatisStateMachine;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the log growth since the last snapshot, drives the writing of snapshots, and determines how much of the log
 * can be purged.
 *
 * <p>Invariants: what {@link #purgeableIndex} says never falls while the machine is open, and a snapshot at or above it is on
 * disk besides the newest one, unless a compaction has deleted it or the newest one links its files. An older snapshot would share
 * most of those, and so be no spare.
 *
 * <p>Where snapshots link their files, <em>interim</em> ones are taken between the regular ones, to shorten a restart or to free space.
 * They do not count for the schedule and purge nothing, so the log reaches as far back for a follower as it would without them.
 *
 * <p>One thread at a time.
 */
public final class SnapshotProgress {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotProgress.class);
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How long to wait after a snapshot could not be written. The cause, such as a full disk, may go away. */
    static final long RETRY_MILLIS = 10_000;

    /**
     * While a snapshot is being sent the log may grow to this many times its normal limit. Two newer snapshots would delete the
     * entries that the receiver needs next, and it would have to be sent a snapshot again.
     */
    private static final int TIMES_WHILE_SENDING = 2;

    /**
     * Servers with the same replicas reach the limit on all logs together. A leader waits until this multiple, so that
     * the replicas of a group do not all write at once. It is not a simple fraction, or they would meet regularly.
     */
    private static final double TIMES_AS_LEADER = 1.27;

    /** Snapshots that have failed for this long count as hopeless. */
    static final long HOPELESS_MILLIS = 60_000;

    /** The normal limit is 1/16 of the heap; four times that is a quarter. */
    private static final int TIMES_WITHOUT_SNAPSHOT = 4;

    /** A replica that is written to slowly, or no longer, does not wait for the limit on all logs beyond this time. */
    private static final long INTERIM_MILLIS = 30_000;

    /** A linked snapshot has no spare, so it is written again this often, which replaces a damaged main file. */
    private static final long RENEWAL_MILLIS = 24 * 3_600_000;

    /** A repair leaves a group with too few voters for a while, and a copy would slow it down. */
    private static final long UNSHARE_MILLIS = 600_000;

    private final SnapshotDirectory directory;
    private final SnapshotSchedule schedule;
    private final SnapshotPressure.Share share;
    private final NanoClock clock;

    private boolean requested;
    private boolean underWay;
    private SnapshotCost cost = SnapshotCost.COPIES;
    private boolean isInterim;
    private boolean isLatestLinked;

    /** Of the log since the last snapshot of any kind. The other counts start at the last regular one. */
    private long replayBytes;

    private long replaySinceNanos;

    private long renewalNanos;
    private long sharingAllowedNanos;
    private long appliedIndex = -1;
    private long bytesSince;
    private long sinceNanos;
    private long lastBytes;
    private long newestIndex = -1;
    private long purgeableIndex = -1;
    private long returnedIndex = -1;
    private long keptIndex = OutgoingSnapshots.NONE;
    private boolean hasFailed;
    private long failingSinceNanos;
    private volatile boolean isHopeless;
    private long failedNanos;

    /** Completed by the next snapshot that begins. */
    private @Nullable CompletableFuture<Void> forced;

    /** Completed by the snapshot that is under way. */
    private @Nullable CompletableFuture<Void> forcing;

    public SnapshotProgress(
            SnapshotDirectory directory, SnapshotSchedule schedule, SnapshotPressure pressure, NanoClock clock) {
        this.directory = directory;
        this.schedule = schedule;
        this.share = pressure.join();
        this.clock = clock;
        this.sinceNanos = clock.nanos();
    }

    /** Begins to count at the snapshot in use, with the state at this index. */
    public void startOver(long index) {
        SnapshotDirectory.Snapshot latest = directory.latest();
        newestIndex = latest == null ? -1 : latest.position().index();
        isLatestLinked = latest != null && SnapshotParts.exist(latest.file());
        lastBytes = latest == null ? 0 : scheduledSize(latest.file().toFile().length());
        // Nothing may have verified it, and it may hold files that the state no longer uses.
        renewalNanos = clock.nanos() + INTERIM_MILLIS * NANOS_PER_MILLI;
        sharingAllowedNanos = clock.nanos();
        replayBytes = 0;
        purgeableIndex = -1;
        returnedIndex = -1;
        appliedIndex = index;
        bytesSince = 0;
        sinceNanos = clock.nanos();
        underWay = false;
        requested = false;
        endForcing(new IOException("a snapshot from the leader has replaced the state"));
        share.set(entriesSince());
    }

    /**
     * The size by which the next snapshot is scheduled. One that links its parts is cheap, but its state is large, so the log should
     * still reach far enough back for a follower that was away.
     */
    private long scheduledSize(long bytes) {
        return isLatestLinked ? schedule.bytes() : bytes;
    }

    private long entriesSince() {
        return appliedIndex - newestIndex;
    }

    public void applied(long index, int bytes) {
        appliedIndex = index;
        share.set(entriesSince());
        bytesSince += bytes;
        if (replayBytes == 0) {
            replaySinceNanos = clock.nanos();
        }
        replayBytes += bytes;
    }

    /** Says what a snapshot would cost now. Call it before {@link #poll}. */
    public void setCost(SnapshotCost present) {
        cost = present;
        share.setReplayBytes(cost.links() ? replayBytes : 0);
        if (cost != SnapshotCost.MUST_COPY) {
            sharingAllowedNanos = clock.nanos();
        }
    }

    /**
     * Whether a snapshot was asked for, or is under way.
     *
     * @param request asks for one, if the log since the last is long for a replica that is to be copied
     */
    public boolean isAwaited(boolean request) {
        requested |=
                request && !underWay && !isPostponed() && schedule.dueForCopy(entriesSince(), bytesSince, lastBytes);
        return requested || underWay;
    }

    /**
     * Asks for a snapshot of the present state, even if the newest one holds it already. That one is then replaced.
     *
     * @return completes when the snapshot is in place, or with the {@link IOException} that prevented it
     */
    public CompletableFuture<Void> force() {
        if (forced == null) {
            forced = new CompletableFuture<>();
        }
        return forced;
    }

    private void endForcing(@Nullable IOException failure) {
        if (forcing != null && failure != null) {
            forcing.completeExceptionally(failure);
        } else if (forcing != null) {
            forcing.complete(null);
        }
        forcing = null;
    }

    /**
     * Keeps the log from the index of a snapshot that is being sent, because its receiver needs those entries next. One
     * newer snapshot is taken as usual; a second one, which would purge them, only if memory demands it.
     */
    public void keepLogFrom(long index) {
        keptIndex = index;
    }

    /** Asks for a snapshot in place of a damaged one. After a compaction, no entry may follow that one for a long time. */
    public void request() {
        if (!underWay && !isPostponed()) {
            CompletableFuture<Void> unused = force();
        }
    }

    /** Whether the machine should begin a snapshot, or look after the one it began. */
    private boolean wanted(boolean leads, boolean sends) {
        if (underWay || forced != null) {
            return true;
        }
        if (isPostponed()) {
            return false;
        }
        long entriesSince = entriesSince();
        long ageMillis = (clock.nanos() - sinceNanos) / NANOS_PER_MILLI;
        return entriesSince > 0
                && (requested
                        || hasFailed
                        || share.isTooLong(sends ? TIMES_WHILE_SENDING : leads ? TIMES_AS_LEADER : 1)
                        || (keptIndex >= newestIndex
                                && schedule.due(entriesSince, bytesSince, ageMillis, lastBytes, leads))
                        || (!sends
                                && schedule.dueForSmallState(entriesSince, bytesSince, ageMillis, lastBytes, leads)));
    }

    private boolean wantsInterim() {
        // A split and an upgrade leave a copy, which takes as much space as the state.
        boolean replacesCopy = !isLatestLinked && directory.latest() != null && entriesSince() > 0;
        boolean renews = isLatestLinked && clock.nanos() - renewalNanos >= 0;
        return cost.links()
                && !isPostponed()
                && (cost == SnapshotCost.FREES_SPACE
                        || replacesCopy
                        || renews
                        || share.slowsRestart()
                        || isReplayOld());
    }

    private boolean isReplayOld() {
        return replayBytes >= SnapshotPressure.REPLAY_BYTES_MIN
                && clock.nanos() - replaySinceNanos >= INTERIM_MILLIS * NANOS_PER_MILLI;
    }

    private boolean isPostponed() {
        return hasFailed && clock.nanos() - failedNanos < RETRY_MILLIS * NANOS_PER_MILLI;
    }

    /** Starts a snapshot, or polls the one in progress. Implemented by the state machine. */
    @FunctionalInterface
    public interface Writer {
        /** Returns the snapshot once it is written, else null. */
        RatisStateMachine.@Nullable FinishedSnapshot poll() throws Exception;
    }

    /**
     * Starts or continues a snapshot if one is due. A disk error does not fail the replica: the log is kept and the
     * snapshot is retried after a delay.
     *
     * @param group for the log
     * @param leads whether this replica leads the group
     * @param sends whether it is sending a snapshot to another one
     * @throws Exception if the state itself has failed
     */
    public void poll(Object group, boolean leads, boolean sends, Writer writer) throws Exception {
        if (isLatestLinked
                && cost == SnapshotCost.MUST_COPY
                && !sends
                && clock.nanos() - sharingAllowedNanos >= UNSHARE_MILLIS * NANOS_PER_MILLI) {
            request();
        }
        boolean isRegular = wanted(leads, sends);
        if (!isRegular && (sends || !wantsInterim())) {
            return;
        }
        try {
            begin(!isRegular);
            RatisStateMachine.FinishedSnapshot finished = writer.poll();
            if (finished != null) {
                finish(finished);
                endForcing(null);
                LOG.info(
                        "event=snapshot group={} position={} bytes={}",
                        group,
                        finished.position(),
                        finished.sizeBytes());
            }
        } catch (IOException e) {
            underWay = false;
            endForcing(e);
            failedNanos = clock.nanos();
            if (!hasFailed) {
                failingSinceNanos = failedNanos;
                LOG.warn("event=snapshot-postponed group={} againMillis={}", group, RETRY_MILLIS, e);
            }
            hasFailed = true;
            isHopeless = failedNanos - failingSinceNanos >= HOPELESS_MILLIS * NANOS_PER_MILLI;
        }
    }

    /** Notes that a snapshot is under way; changes nothing if it was before. */
    private void begin(boolean interim) {
        if (underWay) {
            return;
        }
        underWay = true;
        isInterim = interim;
        replayBytes = 0;
        share.setReplayBytes(0);
        if (!interim) {
            forcing = forced;
            forced = null;
            requested = false;
            bytesSince = 0;
            sinceNanos = clock.nanos();
        }
    }

    /** Takes over a snapshot that has been written. */
    private void finish(RatisStateMachine.FinishedSnapshot finished) throws IOException {
        underWay = false;
        long index = finished.position().index();
        if (index < newestIndex || (index == newestIndex && forcing == null && !isInterim)) {
            SnapshotParts.delete(finished.file());
            return;
        }
        boolean isLinked = SnapshotParts.exist(finished.file());
        try {
            if (isLinked) {
                // The next start deletes the log before this snapshot.
                directory.forceConfiguration();
            }
            directory.publish(finished.file(), finished.position());
        } catch (IOException e) {
            // Another one will be written; this one only takes room.
            SnapshotParts.delete(finished.file());
            throw e;
        }
        hasFailed = false;
        isHopeless = false;
        if (!isInterim && index > newestIndex) {
            purgeableIndex = newestIndex;
            newestIndex = index;
        }
        isLatestLinked = isLinked;
        renewalNanos = clock.nanos() + RENEWAL_MILLIS * NANOS_PER_MILLI;
        lastBytes = scheduledSize(finished.sizeBytes());
        share.set(entriesSince());
        if (isLinked) {
            // A transfer has opened all its files, so it can go on.
            directory.retainFrom(index);
        }
    }

    /**
     * Whether this log should be closed to save memory: all logs together take far too much of it, this one is no shorter than the
     * average, and its snapshots have failed for a while. Any thread.
     */
    public boolean fillsMemory() {
        return isHopeless && share.isTooLong(TIMES_WITHOUT_SNAPSHOT);
    }

    /** The log is no longer open. */
    public void close() {
        share.close();
    }

    /** Index up to which the log is not needed any more: that of the snapshot before the newest. -1 = none. */
    long purgeableIndex() {
        return purgeableIndex;
    }

    /** Returns each purgeable index once, after making the purge safe; otherwise -1. */
    public long newPurgeable(Object group) {
        if (purgeableIndex <= returnedIndex || purgeableIndex == keptIndex) {
            return -1;
        }
        try {
            directory.forceConfiguration();
        } catch (IOException e) {
            LOG.warn("event=purge-postponed group={} index={}", group, purgeableIndex, e);
            return -1;
        }
        returnedIndex = purgeableIndex;
        return purgeableIndex;
    }
}
