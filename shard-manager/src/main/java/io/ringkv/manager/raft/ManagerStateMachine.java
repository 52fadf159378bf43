package io.ringkv.manager.raft;

import io.ringkv.auth.Allowances;
import io.ringkv.auth.rules.ChangeKinds;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.manager.log.EntryCodec;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.log.StateSnapshot;
import io.ringkv.manager.proto.ManagerEvent;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterEvent;
import io.ringkv.manager.state.ClusterMachine;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.manager.state.message.UnreadableLogException;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.division.LogStateMachine;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.GroupLog;
import io.ringkv.rpc.DigestAt;
import io.ringkv.support.text.LogText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The Ratis state machine that applies the manager's log to the cluster state. The state is small and kept in memory;
 * only snapshots are on disk. Snapshots are rare and take milliseconds, so the applying thread writes them directly.
 */
final class ManagerStateMachine extends LogStateMachine {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerStateMachine.class);
    private static final int TENANT_LINES_BURST = 100;
    private static final long TENANT_LINE_INTERVAL_MILLIS = 10_000;

    private final Allowances tenantLines = new Allowances(TENANT_LINES_BURST, TENANT_LINE_INTERVAL_MILLIS);

    /** What the owner of a machine wants to know. Called on threads of Ratis: must be short. */
    interface Observer {
        /** The state is another one. Under the lock of the machine: must neither wait nor call into it. */
        void stateIs(ClusterState state);

        /** Called before a state of this feature level is applied or its snapshot accepted. May block on the disk. */
        void requireLevel(int level);

        /** Leadership may be another's. */
        void leadershipChanged();

        /**
         * This member can no longer follow the log.
         *
         * @param isUnreadable because an entry is damaged or not known to this version
         */
        void failed(boolean isUnreadable, String reason);

        /** The log cannot be written any more. */
        void logFailed(Throwable cause);
    }

    private final GroupDirectory log;
    private final Path newSnapshot;
    private final Observer observer;
    private final StateDigest digest = new StateDigest();
    private ClusterState state = ClusterState.EMPTY;

    /** Index of the last entry that was there when the log was opened. */
    private long replayedEnd = -1;

    private volatile boolean isUnreadable;

    /**
     * A machine for one opening of the group.
     *
     * @param log the directory of the group
     * @param newSnapshot where a snapshot is written before it gets its place; on the same file system
     */
    ManagerStateMachine(
            GroupDirectory log, Path newSnapshot, SnapshotSchedule schedule, NanoClock clock, Observer observer) {
        super(SnapshotDirectory.of(log.path()), schedule, clock);
        this.log = log;
        this.newSnapshot = newSnapshot;
        this.observer = observer;
    }

    @Override
    protected LogPosition openState() throws IOException {
        LogPosition last = log.last();
        replayedEnd = last == null ? -1 : last.index();
        snapshots().recover();
        for (SnapshotDirectory.Snapshot snapshot : snapshots().newestFirst()) {
            try {
                StateSnapshot read = read(snapshot);
                checkBeginning(snapshot.position().index());
                snapshots().use(snapshot);
                become(read.state());
                advanceState(snapshot.position());
                new GroupLog(log).removeBefore(snapshot.position().index(), last);
                return snapshot.position();
            } catch (UnreadableLogException e) {
                LOG.error("event=snapshot-damaged file={} reason=\"{}\"", snapshot.file(), e.getMessage());
                snapshots().setAside(snapshot);
            }
        }
        checkBeginning(-1);
        snapshots().use(null);
        become(ClusterState.EMPTY);
        return LogPosition.NONE;
    }

    /** The log is purged up to a snapshot: without that one the state would be made of the rest alone. */
    private void checkBeginning(long snapshotIndex) throws IOException {
        long first = log.firstIndex();
        if (first > snapshotIndex + 1) {
            throw new LostLogException("the log in " + log.path() + " begins at " + first
                    + ", but the newest snapshot that can be read ends at " + snapshotIndex);
        }
    }

    @Override
    protected Object applyEntry(LogPosition position, byte[] entry) {
        Applied applied = ClusterMachine.apply(state, decode(entry), position.term(), position.index());
        // Replayed entries are logged at debug level only. A manager that joins gets old entries too, hence their time.
        Level level = position.index() > replayedEnd ? Level.INFO : Level.DEBUG;
        for (ManagerEvent event : applied.events()) {
            LOG.atLevel(level == Level.INFO && isWithinShare(event) ? Level.INFO : Level.DEBUG)
                    .setMessage("event=applied number={} at={} ringEpoch={} what=\"{}\"")
                    .addArgument(event.getNumber())
                    .addArgument(() -> Instant.ofEpochMilli(event.getWallMillis()))
                    .addArgument(event.getRingEpoch())
                    .addArgument(() -> LogText.escape(ClusterEvent.of(event).text(ServerId::toString)))
                    .log();
        }
        if (!applied.events().isEmpty()) {
            become(applied.state());
        }
        advanceState(position);
        return applied;
    }

    /** A tenant that changes its users all the time must not fill the log. */
    private boolean isWithinShare(ManagerEvent event) {
        String tenant = ChangeKinds.tenantOf(event.getAccessChanged().getChange());
        return tenant.isEmpty() || tenantLines.tryTake(tenant, 1, TimeUnit.MILLISECONDS.toNanos(event.getWallMillis()));
    }

    private LoggedCommand decode(byte[] entry) {
        try {
            return EntryCodec.decode(entry);
        } catch (UnreadableLogException e) {
            isUnreadable = true;
            throw e;
        }
    }

    @Override
    protected void advanceState(LogPosition position) {
        digest.advance(position.index(), state);
    }

    /** The digest of the state after the last applied entry; empty before the first. Any thread. */
    DigestAt digest() {
        return digest.get();
    }

    @Override
    protected @Nullable FinishedSnapshot pollSnapshot() throws IOException {
        LogPosition position = position();
        byte[] bytes = SnapshotCodec.encode(new StateSnapshot(position.term(), position.index(), state));
        DurableFiles.replace(newSnapshot, bytes);
        return new FinishedSnapshot(newSnapshot, position, bytes.length);
    }

    @Override
    protected void checkSnapshot(SnapshotDirectory.Snapshot snapshot) throws IOException {
        observer.requireLevel(read(snapshot).state().level());
    }

    @Override
    protected void pauseState() {
        // What was read before stays true: the state only ever goes forward.
    }

    @Override
    protected void loadState(SnapshotDirectory.Snapshot snapshot) throws IOException {
        load(snapshot);
    }

    @Override
    protected void closeState() {
        // Nothing is open.
    }

    @Override
    protected void onLeaderReady(long term) {
        observer.leadershipChanged();
    }

    @Override
    protected void onLeadershipLost() {
        observer.leadershipChanged();
    }

    @Override
    protected void onFailed(String reason) {
        observer.failed(isUnreadable, reason);
    }

    @Override
    public void onForgotten(String how) {
        observer.failed(false, "has lost part of the log: " + how);
    }

    @Override
    protected void onLogFailed(Throwable cause) {
        observer.logFailed(cause);
    }

    private void load(SnapshotDirectory.Snapshot snapshot) throws IOException {
        become(read(snapshot).state());
        advanceState(snapshot.position());
    }

    private static StateSnapshot read(SnapshotDirectory.Snapshot file) throws IOException {
        StateSnapshot snapshot = SnapshotCodec.decode(Files.readAllBytes(file.file()));
        if (snapshot.term() != file.position().term()
                || snapshot.index() != file.position().index()) {
            throw new UnreadableLogException("snapshot " + file.file() + " holds the state at (t:" + snapshot.term()
                    + ", i:" + snapshot.index() + "), not at " + file.position());
        }
        return snapshot;
    }

    private void become(ClusterState newer) {
        observer.requireLevel(newer.level());
        state = newer;
        observer.stateIs(newer);
    }
}
