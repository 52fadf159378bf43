package io.ringkv.raft.division;

import io.ringkv.common.id.GroupId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.Proposal;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.snapshot.OutgoingSnapshots;
import io.ringkv.raft.snapshot.SnapshotDirectory;
import io.ringkv.raft.snapshot.SnapshotReason;
import io.ringkv.raft.storage.AckStateFile;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.workaround.FormerTerms;
import io.ringkv.raft.workaround.LeaderStartCheck;
import io.ringkv.raft.workaround.LockedElections;
import io.ringkv.raft.workaround.LogCache;
import io.ringkv.raft.workaround.LogWriterQueue;
import io.ringkv.raft.workaround.RaftRpcInterceptor;
import io.ringkv.raft.workaround.SegmentSync;
import io.ringkv.raft.workaround.TruncatedLog;
import io.ringkv.raft.workaround.cost.DivisionTuning;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Declares the callbacks of a {@link LogStateMachine}, and translates between them and Ratis' transactions and events.
 * It never touches the replicated state or its lock.
 *
 * <p>Only our own proposals enter the log; any other request is refused before it is appended.
 */
public abstract class RatisStateMachine extends BaseStateMachine {
    private static final Logger LOG = LoggerFactory.getLogger(RatisStateMachine.class);

    /**
     * A snapshot that has been written.
     *
     * @param file where it is: complete and durable, on the file system of the group's directory
     * @param position the state it holds
     * @param sizeBytes its length
     */
    public record FinishedSnapshot(Path file, LogPosition position, long sizeBytes) {}

    /** The queued writes take milliseconds unless the disk hangs. The leader then repeats the installation. */
    private static final long DRAIN_TIMEOUT_MILLIS = 5_000;

    private final OutgoingSnapshots outgoing = new OutgoingSnapshots(NanoClock.system());
    private volatile TermIndex delivered = TermIndex.INITIAL_VALUE;
    private volatile boolean toldToLeave;
    private volatile boolean leader;
    private volatile @Nullable RaftStorage storage;
    private volatile @Nullable AckStateFile ackStateFile;
    private volatile @Nullable Path storageDirectory;
    private volatile @Nullable SegmentSync segments;
    private volatile @Nullable RaftMetrics metrics;
    private volatile Runnable onLogGrowth = () -> {};
    private final TruncatedLog truncated = new TruncatedLog();
    private final LogCache cache = new LogCache(() -> division().getRaftLog());
    private volatile @Nullable FormerTerms formerTerms;

    // ---- What a subclass provides. All but the events are called under the lock, one at a time.

    /**
     * Opens the state: from what is on disk, or from the newest snapshot that proves good, or empty. Must have called
     * {@link SnapshotDirectory#use} with the newest good snapshot, even when the state is newer than it.
     *
     * @return the position of the state
     * @throws IOException if there is no state from which the log could be continued
     */
    protected abstract LogPosition openState() throws IOException;

    /**
     * Applies one entry, above all that were applied before.
     *
     * @param entry not to be changed; may be kept
     * @return the outcome, for the local proposer of the entry; not null
     * @throws Exception for anything that must not happen: marks this replica as failed
     */
    protected abstract Object applyEntry(LogPosition position, byte[] entry) throws Exception;

    /**
     * Advances the position past an entry that Ratis itself wrote.
     *
     * @throws Exception marks this replica as failed
     */
    protected abstract void advanceState(LogPosition position) throws Exception;

    /**
     * Starts a snapshot of the current state, or polls the one in progress. Must be quick.
     *
     * @return the snapshot once it is written; null while it is in progress, in which case this method is called again
     * @throws IOException if it could not be written; a new attempt follows after a delay
     * @throws Exception marks this replica as failed
     */
    protected abstract @Nullable FinishedSnapshot pollSnapshot() throws Exception;

    /**
     * Cancels a snapshot in progress, because applying may be waiting for it. Called by any thread, without the lock.
     */
    protected void giveUpSnapshot() {}

    /** Verifies that a received snapshot is complete and undamaged, before it replaces the local state. */
    protected abstract void checkSnapshot(SnapshotDirectory.Snapshot snapshot) throws IOException;

    /** Verifies an uploaded snapshot. Unlike the other callbacks it runs without any lock, beside them. */
    public final void checkUploaded(SnapshotDirectory.Snapshot snapshot) throws IOException {
        checkSnapshot(snapshot);
    }

    /** Stops serving; {@link #loadState} or {@link #closeState} follows. A snapshot under way is given up. */
    protected abstract void pauseState();

    /**
     * Replaces the whole state.
     *
     * @throws Exception closes the division; it can be opened again
     */
    protected abstract void loadState(SnapshotDirectory.Snapshot snapshot) throws Exception;

    /** Closes the state cleanly. Must not throw. */
    protected abstract void closeState();

    /**
     * Event: this replica leads and has applied the first entry of its term. On the applying thread; may propose.
     *
     * @param term the term it leads in
     */
    protected void onLeaderReady(long term) {}

    /** Event: this replica has stopped leading. Under the division's monitor: must neither wait nor call into it. */
    protected void onLeadershipLost() {}

    /**
     * Event: a newer configuration is in force. Called like {@link LogStateMachine#applyEntry}, before the position is
     * advanced to.
     *
     * @param configuration encoded {@code RaftConfigurationProto} of Ratis
     */
    protected void onConfiguration(LogPosition position, byte[] configuration) {}

    /** Event: this replica has failed. On any thread; must be short. */
    protected void onFailed(String reason) {}

    /**
     * Event: the log lacks entries that this member acknowledged, though nothing looks damaged. It must stop taking
     * part. On a network thread; must be short.
     */
    public void onForgotten(String how) {}

    /** Event: the log cannot be written any more; every later write will fail too. The process should end. */
    protected void onLogFailed(Throwable cause) {}

    /**
     * Whether the division closed because a leader replied to its vote request that it is no longer a member. Ratis has
     * no other way of informing a removed member.
     */
    public final boolean toldToLeave() {
        return toldToLeave;
    }

    @Override
    public final void notifyServerShutdown(RoleInfoProto role, boolean wholeServer) {
        // Ratis: LeaderElection#shutdown, after the division has closed; with true when we close the server.
        toldToLeave |= !wholeServer;
    }

    @Override
    public void initialize(RaftServer raftServer, RaftGroupId raftGroupId, RaftStorage raftStorage) throws IOException {
        storage = raftStorage;
        super.initialize(raftServer, raftGroupId, raftStorage);
        DivisionTuning.install(raftServer.getDivision(raftGroupId));
        LockedElections.install(raftServer.getDivision(raftGroupId));
        formerTerms = new FormerTerms(raftServer.getDivision(raftGroupId));
    }

    /**
     * Cleans up after a failed open. Ratis drops such a division without closing it or unlocking the group's directory
     * (Ratis: {@code RaftServerProxy#groupAddAsync}), so this process could never open the group again.
     */
    public final void abandon() {
        RaftStorage unfinished = storage;
        try {
            RaftServer server = getServer().getNow(null);
            if (server != null) {
                LogCache.abandon(RaftGroupMemberId.valueOf(server.getId(), getGroupId()));
            }
            close();
            if (unfinished != null) {
                unfinished.close();
            }
        } catch (IOException e) {
            LOG.warn("event=directory-not-unlocked group={}", getGroupId(), e);
        }
    }

    @Override
    public final TransactionContext startTransaction(RaftClientRequest request) {
        Message message = request.getMessage();
        TransactionContext context = TransactionContext.newBuilder()
                .setStateMachine(this)
                .setClientRequest(request)
                .setStateMachineContext(message)
                .build();
        if (!(message instanceof Proposal)) {
            // Ratis: RaftServerImpl#writeAsyncImpl answers with the exception, before it appends anything.
            context.setException(new IOException("Entries can be proposed only from the leader's own process."));
        }
        return context;
    }

    @Override
    public final TransactionContext preAppendTransaction(TransactionContext context) {
        if (context.getStateMachineContext() instanceof Proposal proposal) {
            proposal.appending();
        }
        return context;
    }

    /** Records that Ratis delivered an entry, whether or not it was applied. Lower indexes than before are ignored. */
    final void markDelivered(LogPosition position) {
        if (position.index() > delivered.getIndex()) {
            delivered = TermIndex.valueOf(position.term(), position.index());
        }
        cache.applied(position.index());
    }

    /** The state is open, and the log is opened next. */
    final void logFollows() throws IOException {
        Path directory = storageDirectory;
        if (directory != null) {
            GroupDirectory group =
                    GroupDirectory.of(directory, new GroupId(getGroupId().getUuid()));
            cache.begin(group);
            segments = new SegmentSync(group);
        }
    }

    /** The eviction state of this group's log cache. */
    public final LogCache logCache() {
        return cache;
    }

    private RaftServer.Division division() throws IOException {
        return getServer().join().getDivision(getGroupId());
    }

    /** Ratis reads this to decide what of the log may leave memory, so it goes on even when the state does not. */
    @Override
    public final TermIndex getLastAppliedTermIndex() {
        return delivered;
    }

    @Override
    public final void notifyLeaderReady() {
        leader = true;
        RaftMetrics counts = metrics;
        if (counts != null) {
            counts.becameLeader();
        }
        long term = currentTerm();
        LOG.info("event=leader-elected group={} term={}", getGroupId(), term);
        onLeaderReady(term);
    }

    private long currentTerm() {
        try {
            return division().getInfo().getCurrentTerm();
        } catch (IOException e) {
            // The group is being removed; nothing that is proposed now can succeed.
            return 0;
        }
    }

    /** Index up to which log and snapshot reach; MAX_VALUE while that cannot be asked. */
    public final long logEnd() {
        try {
            RaftServer.Division division = division();
            boolean isRunning = division.getInfo().getLifeCycleState() == LifeCycle.State.RUNNING;
            return isRunning ? division.getRaftLog().getNextIndex() - 1 : Long.MAX_VALUE;
        } catch (IOException | IllegalStateException e) {
            // The group is being removed, or its log was closed between the questions.
            return Long.MAX_VALUE;
        }
    }

    /** Verifies the newest snapshot on the calling thread, and requests a new one if it is damaged or unreadable. */
    public abstract void replaceSnapshotIfDamaged();

    /** The snapshots that are being sent to other members. */
    public final OutgoingSnapshots outgoingSnapshots() {
        return outgoing;
    }

    @Override
    public final void notifyNotLeader(Collection<TransactionContext> pending) {
        leader = false;
        LOG.info("event=leader-stepped-down group={}", getGroupId());
        onLeadershipLost();
    }

    /** Whether this member leads and has applied the first entry of its term, as far as it was told. */
    protected final boolean isLeader() {
        return leader;
    }

    /**
     * Last check before this member acts as leader. If it must not lead, the process ends; else its vote for itself is
     * noted. Runs under the division's monitor.
     */
    @Override
    public final void notifyLeaderChanged(RaftGroupMemberId member, @Nullable RaftPeerId leader) {
        RaftStorage opened = storage;
        RaftPeerId self = member.getPeerId();
        long term = self.equals(leader) ? currentTerm() : 0;
        if (opened == null || term == 0) {
            return;
        }
        String flaw = LeaderStartCheck.flaw(opened, term, self, truncated);
        if (flaw != null) {
            IOException failure = new IOException("this member must not lead: " + flaw);
            notifyLogFailed(failure, null);
            throw new IllegalStateException(failure);
        }
        AckStateFile file = ackStateFile;
        if (file != null) {
            file.votes(term, RaftIds.member(self));
        }
    }

    /**
     * Sets the file that records this member's vote for itself and its commits. {@link RaftRpcInterceptor} records its
     * replies to others there.
     */
    public final void attachFiles(@Nullable AckStateFile file, Path storage) {
        ackStateFile = file;
        storageDirectory = storage;
    }

    public final void attachMetrics(RaftMetrics counts) {
        metrics = counts;
    }

    final void countSnapshot(SnapshotReason reason) {
        RaftMetrics counts = metrics;
        if (counts != null) {
            counts.tookSnapshot(reason);
        }
    }

    /** Records the commit of a locally proposed entry, before the proposer gets the outcome. */
    final void recordCommitted(long index) {
        AckStateFile file = ackStateFile;
        if (file != null) {
            file.commits(index);
        }
    }

    @Override
    public final void notifyConfigurationChanged(long term, long index, RaftConfigurationProto configuration) {
        LogPosition position = new LogPosition(term, index);
        Path directory = storageDirectory;
        if (directory != null) {
            try {
                GroupDirectory.of(directory, new GroupId(getGroupId().getUuid()))
                        .configurationCopy()
                        .note(position, configuration);
            } catch (IOException e) {
                LOG.warn("event=configuration-not-copied group={} position={}", getGroupId(), position, e);
            }
        }
        configurationChanged(position, configuration.toByteArray());
        FormerTerms former = formerTerms;
        if (former != null) {
            former.forgetBefore(index);
        }
    }

    /** A newer configuration is in force; on the applying thread, or a network thread when it came with a snapshot. */
    abstract void configurationChanged(LogPosition position, byte[] configuration);

    @Override
    public final void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
        LOG.error("event=log-failed group={}", getGroupId(), cause);
        onLogFailed(cause);
    }

    /** Call it before a snapshot replaces the log, under the division's monitor; see {@link LogWriterQueue}. */
    final void drainLogWriter() throws IOException {
        LogWriterQueue.drain(division().getRaftLog(), DRAIN_TIMEOUT_MILLIS);
    }

    /** A snapshot has taken the place of the log. */
    final void logStartsOver() {
        truncated.startOver();
    }

    /** Index up to which the log on disk matches the log in memory; see {@link TruncatedLog}. */
    public long trustedEnd() {
        return truncated.end();
    }

    /** Called by Ratis under the lock of the log. */
    @Override
    public CompletableFuture<Void> truncate(long index) {
        cache.cutBefore(index);
        return truncated.cutBefore(index);
    }

    /** Sets who is told before each fsync of the log, on the log writer's thread. */
    public final void onLogGrowth(Runnable listener) {
        onLogGrowth = listener;
    }

    /** Called by the log writer thread before each fsync. */
    @Override
    public CompletableFuture<Void> flush(long index) {
        onLogGrowth.run();
        SegmentSync sync = segments;
        try {
            if (sync != null) {
                sync.beforeFlush(truncated.end() != Long.MAX_VALUE);
            }
        } catch (IOException e) {
            // Ratis treats this like a failed fsync of the entries.
            return CompletableFuture.failedFuture(e);
        }
        truncated.onFlush();
        return CompletableFuture.completedFuture(null);
    }
}
