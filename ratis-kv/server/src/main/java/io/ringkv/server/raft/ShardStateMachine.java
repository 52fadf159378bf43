package io.ringkv.server.raft;

import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.LogStateMachine;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotPolicy;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.EntryOutcome;
import io.ringkv.store.engine.EntryTimes;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.storage.snapshot.SnapshotVersion;
import io.ringkv.store.storage.table.StagedTables;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis state machine of one shard replica: passes log entries to the {@link ShardEngine}, and the engine's
 * snapshots to Ratis.
 *
 * <p>The engine is opened before the group (see {@link OpenedReplica}), because opening it may show that the replica
 * must not take part. It is closed with the division.
 */
public final class ShardStateMachine extends LogStateMachine {
    /** Listener for a replica's events. Called on Ratis threads, so methods must be short and must not block. */
    public interface Events extends Snapshotter.Peers {
        /** This replica leads and has applied the first entry of the term. May propose. */
        void leaderReady(long term);

        /** This replica has stopped leading. Called under a lock of the division: must not call into it. */
        void leadershipLost();

        /**
         * Called before an entry of this feature level is applied or such a snapshot accepted. May block on the disk.
         */
        void requireLevel(int level);

        /** This replica has failed and serves no more. */
        void failed(String reason);

        /** This replica lacks entries that it acknowledged. */
        void forgotten(String how);

        /** The log cannot be written: the process must end. */
        void logFailed(Throwable cause);
    }

    private final OpenedReplica opened;
    private final Events events;
    private final Snapshotter snapshotter;
    private final NanoClock clock;

    private volatile boolean unwanted;
    private volatile boolean lacksTables;

    /**
     * Connects an opened engine to Ratis.
     *
     * @param opened the replica, which is closed when the division closes
     */
    public ShardStateMachine(OpenedReplica opened, SnapshotSchedule schedule, NanoClock clock, Events events) {
        this(
                opened,
                new Snapshotter(
                        opened.engine(),
                        opened.snapshots(),
                        opened.outbox(),
                        new ShardSnapshotPolicy(new SnapshotPolicy(schedule), opened.settings()),
                        events,
                        clock),
                clock,
                events);
    }

    private ShardStateMachine(OpenedReplica opened, Snapshotter snapshotter, NanoClock clock, Events events) {
        super(opened.snapshots(), snapshotter, clock);
        this.opened = opened;
        this.events = Objects.requireNonNull(events, "events");
        this.snapshotter = snapshotter;
        this.clock = clock;
    }

    /** The index of the last checkpoint entry that this machine has applied; -1 if there is none. */
    public long checkpointIndex() {
        return snapshotter.checkpointIndex();
    }

    /** The engine, for reads and sizes. */
    public ShardEngine engine() {
        return opened.engine();
    }

    /**
     * Sessions idle beyond their limit at this shard time.
     *
     * @return at most {@code limit}, by id; empty also when the machine is busy: ask again later
     */
    public List<Long> idleSessions(long shardTimeMillis, int limit) {
        List<Long> idle = readIfIdle(() -> engine().idleSessions(shardTimeMillis, limit));
        return idle == null ? List.of() : idle;
    }

    /** Whether it has failed at an entry that installs tables which this replica has not staged. */
    public boolean lacksTables() {
        return lacksTables;
    }

    /** Marks the replica for deletion: closing it writes nothing for the next start. */
    public void markForDeletion() {
        unwanted = true;
    }

    @Override
    protected LogPosition openState() {
        // A received snapshot is adopted after a crash even if it had not been checked yet.
        ShardMeta meta = engine().reader().meta();
        if (meta != null) {
            events.requireLevel(meta.level());
        }
        return Positions.toLog(engine().applied());
    }

    @Override
    protected Object applyEntry(LogPosition position, byte[] entry) throws EngineFailedException {
        long committedNanos = clock.nanos();
        long fsyncedNanos = lastFsyncNanos();
        events.requireLevel(LogEntry.levelOf(entry));
        // Only a leader can slow the writers down. Any other replica would fall behind instead, and the
        // shard would wait for that backlog after the next election.
        if (isLeader()) {
            LockSupport.parkNanos(engine().writeDelayNanos(entry.length));
        }
        EntryOutcome outcome;
        try {
            outcome = engine().apply(Positions.toShard(position), entry);
        } catch (EngineFailedException e) {
            lacksTables = e.getCause() instanceof StagedTables.MissingException;
            throw e;
        }
        if (outcome == null) {
            throw new EngineFailedException(
                    "the engine ignored entry " + position + " as already applied; it is at " + engine().applied());
        }
        if (CheckpointAgreement.isCheckpoint(entry)) {
            snapshotter.reachedCheckpoint(position.index());
        }
        return isLeader()
                ? outcome.with(new EntryTimes(Math.min(fsyncedNanos, committedNanos), committedNanos, clock.nanos()))
                : outcome;
    }

    @Override
    protected void advanceState(LogPosition position) throws EngineFailedException {
        engine().advance(Positions.toShard(position));
    }

    @Override
    protected @Nullable FinishedSnapshot pollSnapshot() throws IOException, EngineFailedException {
        return snapshotter.poll(isSnapshotUrgent());
    }

    /**
     * Cancels the running snapshot without blocking. Also called before closing the division, which waits for the
     * current apply.
     */
    @Override
    public void giveUpSnapshot() {
        engine().giveUpSnapshot();
    }

    @Override
    protected void checkSnapshot(SnapshotDirectory.Snapshot snapshot) throws IOException {
        events.requireLevel(SnapshotVersion.levelOf(snapshot.file()));
        try {
            opened.verify(snapshot);
        } catch (IOException e) {
            if (snapshot.equals(snapshots().latest())) {
                onSnapshotDamaged();
            }
            throw e;
        }
    }

    /** The store may share the damaged table, and linking it again would not notice. */
    @Override
    protected void onSnapshotDamaged() {
        engine().scrub();
    }

    @Override
    protected void pauseState() {
        snapshotter.discard();
        engine().pause();
    }

    @Override
    protected void loadState(SnapshotDirectory.Snapshot snapshot) throws IOException, EngineFailedException {
        events.requireLevel(SnapshotVersion.levelOf(snapshot.file()));
        engine().loadVerified(Positions.fileOf(snapshot));
    }

    @Override
    protected void closeState() {
        snapshotter.discard();
        if (unwanted) {
            engine().pause();
        }
        engine().close();
    }

    @Override
    protected void onLeaderReady(long term) {
        events.leaderReady(term);
    }

    @Override
    protected void onLeadershipLost() {
        events.leadershipLost();
    }

    @Override
    protected void onConfiguration(LogPosition position, byte[] configuration) {
        engine().configure(configuration);
    }

    @Override
    protected void onFailed(String reason) {
        events.failed(reason);
    }

    @Override
    public void onForgotten(String how) {
        events.forgotten(how);
    }

    @Override
    protected void onLogFailed(Throwable cause) {
        events.logFailed(cause);
    }
}
