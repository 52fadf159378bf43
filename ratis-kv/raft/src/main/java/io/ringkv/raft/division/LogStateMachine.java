package io.ringkv.raft.division;

import io.ringkv.common.time.NanoClock;
import io.ringkv.file.SnapshotParts;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.Proposal;
import io.ringkv.raft.snapshot.OutgoingSnapshots;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotPolicy;
import io.ringkv.raft.snapshot.SnapshotPressure;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.raft.snapshot.SnapshotRules;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.snapshot.StagedSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachineStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Base class that connects a replicated state (of a shard or of the manager) to Ratis. A subclass implements opening,
 * applying, snapshotting and loading; this class enforces the rules that Ratis requires.
 *
 * <ul>
 *   <li><b>Nothing is thrown into Ratis.</b> An exception from {@code applyTransaction} permanently closes the division
 *       on every replica that reaches the entry (Ratis: {@code StateMachineUpdater#run}). Instead, an unexpected
 *       exception marks this replica as failed at that position; it then ignores the log, takes no snapshot and serves
 *       nothing.
 *   <li><b>Positions only move forward.</b> After a restart Ratis replays from the last snapshot (Ratis:
 *       {@code ServerState}, constructor of the updater), while the state may be further ahead; such entries are
 *       ignored. {@code BaseStateMachine#updateLastAppliedTermIndex} would fail an assertion and close the division.
 *   <li><b>One lock</b> orders apply, snapshot, pause, load and close: Ratis pauses from a network thread, under the
 *       division's monitor, while its updater may be applying (Ratis:
 *       {@code SnapshotInstallationHandler#checkAndInstallSnapshot}). Nothing that may call back into the division runs
 *       under this lock, which would invert the lock order.
 *   <li><b>Two snapshots.</b> {@link #takeSnapshot} returns the index of the snapshot <em>before</em> the newest, so
 *       the log reaches back to that one and the replica survives damage to the newest. The returned index never
 *       decreases (Ratis: {@code RaftLogIndex#updateIncreasingly} asserts that, which would close the division). A
 *       {@link LogCompaction} leaves a single snapshot, and so may other {@link SnapshotRules}.
 * </ul>
 */
public abstract class LogStateMachine extends RatisStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(LogStateMachine.class);
    private static final CompletableFuture<Message> DONE = CompletableFuture.completedFuture(Message.EMPTY);

    private final ReentrantLock lock = new ReentrantLock();
    private final SnapshotDirectory snapshots;
    private final AppliedWaiters waiters = new AppliedWaiters(-1);
    private final PendingConfiguration configurations = new PendingConfiguration();
    private volatile @Nullable String failure;
    private volatile boolean paused;
    private volatile boolean loading;
    private volatile boolean snapshotRequested;
    private final AtomicLong appliedBytes = new AtomicLong();
    private volatile long recentEntryBytes;

    private final NanoClock clock;
    private volatile long lastFsyncNanos;

    /** Last entry that Ratis has delivered or skipped. After a restart the state may be ahead of it. */
    private volatile long deliveredIndex = -1;

    // Below: under the lock.
    private final SnapshotProgress progress;
    private LogPosition applied = LogPosition.NONE;
    private boolean closed;

    /** For a state that each snapshot writes as a whole. */
    protected LogStateMachine(SnapshotDirectory snapshots, SnapshotSchedule schedule, NanoClock clock) {
        this(snapshots, new SnapshotRules.Plain(snapshots, new SnapshotPolicy(schedule)), clock);
    }

    /** @param snapshots the snapshots of the group this machine is for */
    protected LogStateMachine(SnapshotDirectory snapshots, SnapshotRules rules, NanoClock clock) {
        this.snapshots = Objects.requireNonNull(snapshots, "snapshots");
        this.clock = clock;
        this.progress = new SnapshotProgress(snapshots, rules, SnapshotPressure.ofProcess(), clock);
    }

    /** Why this replica has failed; null while it has not. */
    public final @Nullable String failure() {
        return failure;
    }

    /** Last entry that is applied and visible. */
    public final long appliedIndex() {
        return waiters.applied();
    }

    /**
     * Whether the state is paused for a received snapshot whose loading has not begun. Loading itself may take long.
     */
    public final boolean isPaused() {
        return paused && !loading;
    }

    /** Whether to close this group because its log fills the memory, and no snapshot can be written to shorten it. */
    public final boolean fillsMemory() {
        return progress.fillsMemory();
    }

    /**
     * Runs the action once everything up to the index is applied: at once, or on the applying thread. If the machine
     * closes or fails first {@code onClosed} runs instead. Exactly one of the two runs.
     */
    public final void whenApplied(long index, Runnable action, Runnable onClosed) {
        waiters.await(index, action, onClosed);
    }

    /**
     * Drives snapshots while no entries are applied: starts one that is due by age and publishes a finished one. Call
     * it periodically. Does nothing while the machine is busy.
     */
    public final void tickSnapshots() {
        if (lock.tryLock()) {
            String failedNow;
            try {
                failedNow = serving() ? pollSnapshots() : null;
            } finally {
                lock.unlock();
            }
            reportFailure(failedNow);
        }
    }

    /**
     * Whether a newer snapshot is pending, which the caller should await before the state is copied to another server.
     *
     * @param request whether to request a snapshot if the log since the last one is long
     */
    public final boolean awaitsSnapshot(boolean request) {
        if (request) {
            snapshotRequested = true;
        }
        if (!lock.tryLock()) {
            // Applying may be waiting for that very snapshot.
            return true;
        }
        try {
            boolean requested = snapshotRequested;
            snapshotRequested = false;
            if (requested && serving()) {
                progress.requestForNewReplica(replica());
            }
            return serving() && progress.isAwaited();
        } finally {
            lock.unlock();
        }
    }

    /** Called by the log writer's thread after each fsync. */
    public final void fsynced() {
        lastFsyncNanos = clock.nanos();
    }

    /** The clock's reading at the end of the log's last fsync. */
    protected final long lastFsyncNanos() {
        return lastFsyncNanos;
    }

    /** Bytes of the entries that were applied since this machine was opened. */
    public final long appliedBytes() {
        return appliedBytes.get();
    }

    /** A moving average of the size of the applied entries. */
    public final long recentEntryBytes() {
        return recentEntryBytes;
    }

    /** See {@link #deliveredIndex}. */
    final long deliveredIndex() {
        return deliveredIndex;
    }

    /** See {@link SnapshotProgress#force}. Waits while the machine is busy. */
    final CompletableFuture<Void> forceSnapshot() {
        lock.lock();
        try {
            return progress.force();
        } finally {
            lock.unlock();
        }
    }

    /** See {@link SnapshotDirectory#retainFrom}. Waits while the machine is busy. */
    final void retainSnapshotsFrom(long index) throws IOException {
        lock.lock();
        try {
            if (!serving()) {
                throw new IOException("the replica has closed or failed, or is loading a snapshot");
            }
            snapshots.retainFrom(index);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reads from the state while nothing is applied.
     *
     * @return what the reader returns; null when the machine is busy, or not serving
     */
    protected final <T> @Nullable T readIfIdle(Supplier<T> reader) {
        if (!lock.tryLock()) {
            return null;
        }
        try {
            return serving() ? reader.get() : null;
        } finally {
            lock.unlock();
        }
    }

    /** Position of the state. */
    protected final LogPosition position() {
        lock.lock();
        try {
            return applied;
        } finally {
            lock.unlock();
        }
    }

    /** The snapshots of the group. */
    protected final SnapshotDirectory snapshots() {
        return snapshots;
    }

    // ---- What Ratis calls.

    @Override
    public final void initialize(RaftServer raftServer, RaftGroupId raftGroupId, RaftStorage raftStorage)
            throws IOException {
        super.initialize(raftServer, raftGroupId, raftStorage);
        getLifeCycle().startAndTransition(this::open, IOException.class);
        logFollows();
        waiters.advance(position().index());
    }

    private void open() throws IOException {
        lock.lock();
        try {
            startAt(openState());
        } finally {
            lock.unlock();
        }
    }

    private void startAt(LogPosition position) {
        applied = position;
        markDelivered(position);
        progress.startOver(position.index());
        SnapshotDirectory.Snapshot latest = snapshots.latest();
        deliveredIndex = latest == null ? -1 : latest.position().index();
    }

    @Override
    public final CompletableFuture<Message> applyTransaction(TransactionContext context) {
        LogEntryProto entry = Objects.requireNonNull(context.getLogEntry(), "log entry");
        LogPosition position = new LogPosition(entry.getTerm(), entry.getIndex());
        Proposal proposal = context.getStateMachineContext() instanceof Proposal own ? own : null;
        Object outcome = advance(position, () -> {
            byte[] bytes = proposal != null
                    ? proposal.entry()
                    : entry.getStateMachineLogEntry().getLogData().toByteArray();
            Object result = applyEntry(position, bytes);
            progress.applied(position.index(), bytes.length);
            appliedBytes.addAndGet(bytes.length);
            long average = recentEntryBytes;
            recentEntryBytes = (7 * average + bytes.length) / 8;
            return result;
        });
        if (proposal != null) {
            recordCommitted(position.index());
            proposal.settle(outcome, failure);
        }
        return DONE;
    }

    @Override
    public final void notifyTermIndexUpdated(long term, long index) {
        LogPosition position = new LogPosition(term, index);
        advance(position, () -> {
            advanceState(position);
            progress.applied(index, 0);
            return position;
        });
    }

    /** Advances the state by one entry. Returns the result of the step, or null if it was skipped or failed. */
    private @Nullable Object advance(LogPosition position, Callable<Object> step) {
        Object result = null;
        String failedNow = null;
        lock.lock();
        try {
            takeConfiguration();
            if (serving() && position.index() > applied.index()) {
                result = step.call();
                applied = position;
            }
        } catch (Throwable unexpected) {
            result = null;
            failedNow = fail(position, unexpected);
        } finally {
            lock.unlock();
        }
        deliveredIndex = position.index();
        markDelivered(position);
        reportFailure(failedNow);
        if (result != null) {
            waiters.advance(position.index());
        }
        return result;
    }

    private boolean serving() {
        return !paused && !closed && failure == null;
    }

    /** Under the lock. */
    private String fail(LogPosition position, Throwable cause) {
        String text =
                Objects.requireNonNullElse(cause.getMessage(), cause.getClass().getSimpleName());
        String reason = "failed at " + position + ": " + text;
        failure = reason;
        waiters.stop();
        LOG.error("event=replica-failed group={} position={}", getGroupId(), position, cause);
        return reason;
    }

    private void reportFailure(@Nullable String failedNow) {
        if (failedNow != null) {
            waiters.failWaiters();
            onFailed(failedNow);
        }
    }

    // ---- Snapshots.

    @Override
    public final long takeSnapshot() {
        long purgeable = RaftLog.INVALID_LOG_INDEX;
        String failedNow = null;
        lock.lock();
        try {
            if (serving()) {
                failedNow = pollSnapshots();
                purgeable = failedNow == null
                        ? progress.nextPurge(getGroupId(), outgoingSnapshots().oldestIndex())
                        : RaftLog.INVALID_LOG_INDEX;
            }
        } finally {
            lock.unlock();
        }
        reportFailure(failedNow);
        return purgeable;
    }

    @Override
    public final void replaceSnapshotIfDamaged() {
        SnapshotDirectory.Snapshot latest = snapshots.latest();
        if (latest == null) {
            return;
        }
        try {
            SnapshotParts.requireReadable(latest.file());
            checkSnapshot(latest);
        } catch (IOException e) {
            if (snapshots.wasReplaced(latest)) {
                return;
            }
            onSnapshotDamaged();
            LOG.error("event=snapshot-damaged group={} why=\"{}\"", getGroupId(), e.getMessage());
            lock.lock();
            try {
                progress.request();
            } finally {
                lock.unlock();
            }
        }
    }

    /** Called when the latest snapshot is damaged or unreadable. The state may share its files. */
    protected void onSnapshotDamaged() {}

    /** Under the lock. Returns a reason when the replica failed by it. */
    private @Nullable String pollSnapshots() {
        try {
            takeConfiguration();
            SnapshotReason taken = progress.poll(getGroupId(), replica(), this::pollSnapshot);
            if (taken != null) {
                countSnapshot(taken);
            }
            return null;
        } catch (Exception unexpected) {
            return fail(applied, unexpected);
        }
    }

    /** Under the lock. */
    private SnapshotProgress.Replica replica() {

        return new SnapshotProgress.Replica(
                isLeader(),
                outgoingSnapshots().oldestIndex() != OutgoingSnapshots.NONE,
                deliveredIndex < applied.index());
    }

    /** For {@link #pollSnapshot}: see {@link SnapshotProgress#isUrgent}. */
    protected final boolean isSnapshotUrgent() {
        return progress.isUrgent();
    }

    /** The snapshot that a leader is uploading to this replica. */
    public final StagedSnapshot stagedSnapshot() {
        return progress.staged();
    }

    /**
     * Called when a snapshot has been received completely, before it replaces the present ones. Throwing refuses it:
     * the leader is told and nothing has changed (Ratis: {@code SnapshotInstallationHandler#checkAndInstallSnapshot}).
     */
    @Override
    public final void pause() {
        try {
            long index = stagedSnapshot().forceIncoming(this::checkSnapshot);
            logCache().installingSnapshot(index);
            drainLogWriter();
            LOG.info("event=snapshot-received group={} index={}", getGroupId(), index);
        } catch (IOException e) {
            throw new UncheckedIOException("received snapshot refused", e);
        }
        giveUpSnapshot();
        lock.lock();
        try {
            // Already paused when the directories could not be exchanged the last time.
            if (!paused && !closed) {
                getLifeCycle().transition(LifeCycle.State.PAUSING);
                paused = true;
                pauseState();
                getLifeCycle().transition(LifeCycle.State.PAUSED);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public final void reinitialize() throws IOException {
        getLifeCycle().transition(LifeCycle.State.STARTING);
        logStartsOver();
        LogPosition loaded = replaceState();
        getLifeCycle().transition(LifeCycle.State.RUNNING);
        waiters.advance(loaded.index());
        LOG.info("event=snapshot-loaded group={} position={}", getGroupId(), loaded);
    }

    private LogPosition replaceState() throws IOException {
        loading = true;
        lock.lock();
        try {
            SnapshotDirectory.Snapshot received = snapshots.reload();
            if (received == null) {
                throw new IOException("the received snapshot is missing");
            }
            loadState(received);
            failure = null;
            paused = false;
            waiters.resume();
            startAt(received.position());
            takeConfiguration();
            return received.position();
        } catch (IOException e) {
            throw e;
        } catch (Exception e) {
            throw new IOException("the received snapshot cannot be loaded", e);
        } finally {
            loading = false;
            lock.unlock();
        }
    }

    @Override
    public final void close() {
        giveUpSnapshot();
        lock.lock();
        try {
            if (closed) {
                return;
            }
            closed = true;
            progress.close();
            closeState();
        } finally {
            lock.unlock();
        }
        waiters.close();
        getLifeCycle().checkStateAndClose();
    }

    @Override
    public final StateMachineStorage getStateMachineStorage() {
        return snapshots;
    }

    @Override
    final void configurationChanged(LogPosition position, byte[] configuration) {
        configurations.offer(position, configuration);
        if (lock.tryLock()) {
            try {
                takeConfiguration();
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Passes a pending configuration to the state. Called under the lock, before entries are applied or snapshots
     * started.
     */
    private void takeConfiguration() {
        if (serving()) {
            configurations.deliver(this::onConfiguration);
        }
    }
}
