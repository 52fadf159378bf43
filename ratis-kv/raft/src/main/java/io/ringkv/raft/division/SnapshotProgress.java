package io.ringkv.raft.division;

import io.ringkv.common.time.NanoClock;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.snapshot.LogStatus;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotPolicy;
import io.ringkv.raft.snapshot.SnapshotPressure;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.raft.snapshot.SnapshotRules;
import io.ringkv.raft.snapshot.StagedSnapshot;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the log since the last snapshot, asks the {@link SnapshotRules} whether the next is due, and puts the written
 * one in place.
 *
 * <p>Invariant: the log is purged at most up to the regular snapshot before the newest. <em>Interim</em> snapshots
 * between the regular ones do not count for the schedule and purge nothing, so the log reaches as far back for a
 * follower as it would without them.
 *
 * <p>One thread at a time.
 */
public final class SnapshotProgress {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotProgress.class);
    private static final long NANOS_PER_MILLI = 1_000_000;

    /** How long to wait after a snapshot could not be written. The cause, such as a full disk, may go away. */
    static final long RETRY_MILLIS = 10_000;

    /** Snapshots that have failed for this long count as hopeless. */
    static final long HOPELESS_MILLIS = 60_000;

    /** The normal limit is 1/16 of the heap; four times that is a quarter. */
    private static final int TIMES_WITHOUT_SNAPSHOT = 4;

    /**
     * What the state machine knows at one moment.
     *
     * @param sends whether a follower is receiving a snapshot, or the log after it
     * @param isAhead whether the state is ahead of what Ratis has delivered since the start. Ratis writes its
     *     configuration file as it delivers the entries, and an optional snapshot must wait for that
     */
    public record Replica(boolean leads, boolean sends, boolean isAhead) {}

    /** Starts a snapshot, or polls the one in progress. Implemented by the state machine. */
    @FunctionalInterface
    public interface Writer {
        /** Returns the snapshot once it is written, else null. */
        RatisStateMachine.@Nullable FinishedSnapshot poll() throws Exception;
    }

    /** The snapshot that is being written. */
    private record Running(
            SnapshotReason reason,
            boolean isInterim,
            @Nullable CompletableFuture<Void> forced) {}

    /** Where the log since some snapshot begins. */
    private final class Mark {
        private long index = -1;
        private long bytes;
        private long nanos = clock.nanos();

        void restart() {
            bytes = 0;
            nanos = clock.nanos();
        }

        LogStatus.Log log() {
            return new LogStatus.Log(appliedIndex - index, bytes, millisSince(nanos));
        }
    }

    private final SnapshotDirectory directory;
    private final StagedSnapshot staged;
    private final SnapshotRules rules;
    private final SnapshotPressure.Share share;
    private final LogRetention retention;

    private final NanoClock clock;
    private final Mark sinceRegular;
    private final Mark sinceLatest;
    private long appliedIndex = -1;

    private @Nullable Running running;

    /** Why the next snapshot begins, whatever the counts are. */
    private @Nullable SnapshotReason requested;

    /** Completed by the next snapshot that begins. */
    private @Nullable CompletableFuture<Void> forced;

    private boolean hasFailed;
    private long failingSinceNanos;
    private long failedNanos;
    private volatile boolean isHopeless;

    public SnapshotProgress(
            SnapshotDirectory directory, SnapshotRules rules, SnapshotPressure pressure, NanoClock clock) {
        this.directory = directory;
        this.staged = new StagedSnapshot(directory);
        this.rules = rules;
        this.share = pressure.join();
        this.retention = new LogRetention(directory, share, directory::roomBytes);
        this.clock = clock;
        this.sinceRegular = new Mark();
        this.sinceLatest = new Mark();
    }

    /** The snapshot that a leader is uploading. It is discarded when this replica has taken a later one. */
    public StagedSnapshot staged() {
        return staged;
    }

    /** Begins to count at the snapshot in use, with the state at this index. */
    public void startOver(long index) {
        SnapshotDirectory.Snapshot latest = directory.latest();
        sinceLatest.index = latest == null ? -1 : latest.position().index();
        rules.startOver();
        appliedIndex = index;
        sinceRegular.index = sinceLatest.index;
        sinceRegular.restart();
        sinceLatest.restart();
        retention.startOver();
        requested = null;
        end(new IOException("a snapshot from the leader has replaced the state"));
        share.set(appliedIndex - sinceRegular.index);
    }

    public void applied(long index, int bytes) {
        appliedIndex = index;
        share.set(index - sinceRegular.index);
        retention.applied(bytes);
        if (sinceLatest.bytes == 0) {
            sinceLatest.restart();
        }
        sinceRegular.bytes += bytes;
        sinceLatest.bytes += bytes;
    }

    /** Asks for a snapshot before a new replica copies one, if the log since the last is long for that. */
    public void requestForNewReplica(Replica replica) {
        if (running == null && !isPostponed() && rules.isWorthTakingForNewReplica(status(replica))) {
            requested = SnapshotReason.NEW_REPLICA;
        }
    }

    /** Whether a snapshot was asked for, or is under way. */
    public boolean isAwaited() {
        return running != null || (requested != null && !isPostponed());
    }

    /** Whether a compaction or a transfer waits for the snapshot that is under way. */
    public boolean isUrgent() {
        return forced != null
                || (running != null
                        && (running.reason() == SnapshotReason.REQUESTED
                                || running.reason() == SnapshotReason.NEW_REPLICA));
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

    /**
     * Asks for a snapshot in place of a damaged one. After a compaction, no entry may follow that one for a long time.
     */
    public void request() {
        if (running == null) {
            requested = SnapshotReason.REQUESTED;
        }
    }

    private boolean isPostponed() {
        return hasFailed && millisSince(failedNanos) < RETRY_MILLIS;
    }

    private long millisSince(long nanos) {
        return (clock.nanos() - nanos) / NANOS_PER_MILLI;
    }

    private LogStatus status(Replica replica) {
        return new LogStatus(
                forced == null ? requested : SnapshotReason.REQUESTED,
                sinceRegular.log(),
                sinceLatest.log(),
                replica.leads(),
                share.isTooLong(SnapshotPolicy.factor(replica.leads())),
                share.slowsRestart(),
                hasFailed || replica.sends());
    }

    /**
     * Starts or continues a snapshot if one is due. A disk error does not fail the replica: the log is kept and the
     * snapshot is retried after a delay.
     *
     * @param group for the log
     * @return the reason of a snapshot that this call has put in place; otherwise null
     * @throws Exception if the state itself has failed
     */
    public @Nullable SnapshotReason poll(Object group, Replica replica, Writer writer) throws Exception {
        rules.tick();
        Running present = running == null ? beginIfDue(replica) : running;
        if (present == null) {
            return null;
        }
        try {
            RatisStateMachine.FinishedSnapshot finished = writer.poll();
            if (finished == null) {
                return null;
            }
            finish(finished, present);
            rules.tick();
            end(null);
            LOG.info(
                    "event=snapshot group={} position={} bytes={} reason={} linked={}",
                    group,
                    finished.position(),
                    finished.sizeBytes(),
                    present.reason().label(),
                    rules.isCheap());
            return present.reason();
        } catch (IOException e) {
            end(e);
            requested = present.reason();
            failedNanos = clock.nanos();
            if (!hasFailed) {
                failingSinceNanos = failedNanos;
                LOG.warn("event=snapshot-postponed group={} againMillis={}", group, RETRY_MILLIS, e);
            }
            hasFailed = true;
            isHopeless = millisSince(failingSinceNanos) >= HOPELESS_MILLIS;
            return null;
        }
    }

    private @Nullable Running beginIfDue(Replica replica) {
        share.setReplayBytes(rules.isCheap() ? sinceLatest.bytes : 0);
        SnapshotRules.Due due = forced == null && isPostponed() ? null : rules.due(status(replica));
        if (due == null || (replica.isAhead() && due.reason().isOptional())) {
            return null;
        }
        Running begun = new Running(due.reason(), due.isInterim(), forced);
        running = begun;
        forced = null;
        requested = null;
        sinceLatest.restart();
        share.setReplayBytes(0);
        if (!begun.isInterim()) {
            sinceRegular.restart();
        }
        return begun;
    }

    private void end(@Nullable IOException failure) {
        CompletableFuture<Void> waiting = running == null ? null : running.forced();
        running = null;
        if (waiting != null && failure != null) {
            waiting.completeExceptionally(failure);
        } else if (waiting != null) {
            waiting.complete(null);
        }
    }

    /** Takes over a snapshot that has been written. */
    private void finish(RatisStateMachine.FinishedSnapshot finished, Running present) throws IOException {
        long index = finished.position().index();
        if (index < sinceLatest.index) {
            SnapshotParts.delete(finished.file());
            return;
        }
        try {
            // The next start may delete the log before this snapshot.
            directory.forceConfiguration();
            directory.publish(finished.file(), finished.position());
        } catch (IOException e) {
            // Another one will be written; this one only takes room.
            SnapshotParts.delete(finished.file());
            throw e;
        }
        hasFailed = false;
        isHopeless = false;
        sinceLatest.index = index;
        if (!present.isInterim() && index > sinceRegular.index) {
            retention.allowPurge(sinceRegular.index);
            sinceRegular.index = index;
        }
        share.set(appliedIndex - sinceRegular.index);
        rules.published();
        staged.discardUpTo(index);
    }

    /**
     * Whether this log should be closed to save memory: all logs together take far too much of it, this one is no
     * shorter than the average, and its snapshots have failed for a while. Any thread.
     */
    public boolean fillsMemory() {
        return isHopeless && share.isTooLong(TIMES_WITHOUT_SNAPSHOT);
    }

    /** The log is no longer open. */
    public void close() {
        share.close();
    }

    /**
     * Index up to which this replica does not need the log any more: that of the snapshot before the newest. -1 = none.
     */
    public long purgeableIndex() {
        return retention.purgeableIndex();
    }

    /** See {@link LogRetention#nextPurge}. */
    public long nextPurge(Object group, long neededIndex) {
        return retention.nextPurge(group, neededIndex);
    }
}
