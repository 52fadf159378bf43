package io.ringkv.manager.raft;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ManagerId;
import io.ringkv.common.shardmap.ManagerRecord;
import io.ringkv.common.time.NanoClock;
import io.ringkv.manager.control.ClusterLog;
import io.ringkv.manager.control.Leadership;
import io.ringkv.manager.control.ProposalFailedException;
import io.ringkv.manager.log.EntryCodec;
import io.ringkv.manager.membership.MemberGroup;
import io.ringkv.manager.state.Applied;
import io.ringkv.manager.state.ClusterState;
import io.ringkv.manager.state.LoggedCommand;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.ProposalException;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.division.LeadershipTransfer;
import io.ringkv.raft.division.LogCompaction;
import io.ringkv.raft.division.RaftDivision;
import io.ringkv.raft.division.RaftMetrics;
import io.ringkv.raft.node.RaftNode;
import io.ringkv.raft.node.RatisSettings;
import io.ringkv.raft.snapshot.SnapshotSchedule;
import io.ringkv.raft.storage.GroupDirectory;
import io.ringkv.raft.storage.LostTail;
import io.ringkv.raft.storage.LostTermAndVote;
import io.ringkv.raft.workaround.CommittedLogGuard;
import io.ringkv.raft.workaround.MemberAddresses;
import io.ringkv.rpc.DigestAt;
import io.ringkv.support.time.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@link ClusterLog} with this process's Ratis member of the manager group.
 *
 * <p>Threading: any thread may call the methods of {@link ClusterLog}. Opening and closing block, and are for the
 * thread that starts and stops the process.
 */
public final class ManagerRaft implements ClusterLog, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ManagerRaft.class);
    private static final String NEW_SNAPSHOT = "manager-snapshot.new";
    static final String WRITE_PROBE = "write-probe";
    private static final long OPEN_TIMEOUT_MILLIS = 30_000;

    private static final long STEP_DOWN_MILLIS = 3_000;

    /** How often a group that has ended is looked at before it counts as a failure. */
    private static final int ENDED_LOOKS = 15;

    /** Life cycles from which a group does not come back by itself. */
    private static final Set<String> ENDED = Set.of("CLOSING", "CLOSED", "EXCEPTION", "ABSENT");

    /**
     * Snapshots are frequent because the state is small, and because after a power failure the whole cluster waits
     * while the managers replay their logs.
     */
    private static final SnapshotSchedule SNAPSHOTS = new SnapshotSchedule(1_000, 1L << 20, 3_600_000);

    /**
     * Bounds the heap of the log. Ratis keeps about 1 KB for each entry until it purges a whole segment, and closes one
     * only by its size, which takes some 40 000 of these small entries.
     */
    static final int SEGMENT_ENTRIES_MAX = 1_000;

    /** What the owner wants to know. Called on threads of Ratis: must return at once. */
    public interface Listener {
        /** State or leadership is another one. */
        void changed();

        /** Called before a state of this feature level is applied or its snapshot accepted. May block on the disk. */
        default void requireLevel(int level) {}

        /** This member can no longer do its part; the process should end. */
        void failed(RingKvException reason);
    }

    private final Listener listener;
    private final Path storage;
    private final RaftNode node;
    private volatile ClusterState state = ClusterState.EMPTY;
    private volatile @Nullable GroupId group;
    private final MemberGroup members;
    private final LeadershipTransfer transfer;
    private final CompletableFuture<CommittedLogGuard.Conflict> conflict = new CompletableFuture<>();
    private volatile @Nullable CompletableFuture<Void> opening;
    private int endedLooks;
    private long closedSegmentAt;

    private ManagerRaft(
            ManagerId self,
            RatisSettings settings,
            Scheduler scheduler,
            SnapshotSchedule schedule,
            NanoClock clock,
            Listener listener)
            throws IOException {
        this.listener = Objects.requireNonNull(listener, "listener");
        this.storage = settings.storageDirectory();
        DurableFiles.createDirectories(storage);
        this.node = RaftNode.start(self.value(), settings, scheduler, opened -> machine(opened, schedule, clock));
        node.onConflict((conflicting, found) -> conflict.complete(found));
        this.members = new RaftMemberGroup(self, this::division);
        this.transfer = new LeadershipTransfer(clock, settings.electionTimeoutMaxMillis());
    }

    /**
     * Starts the Raft server of this process, without group.
     *
     * @throws RingKvException {@code PORT_IN_USE}
     * @throws IOException if the disk or Ratis fails
     */
    public static ManagerRaft start(
            ManagerId self, RatisSettings settings, Scheduler scheduler, NanoClock clock, Listener listener)
            throws IOException {
        return start(self, settings, scheduler, SNAPSHOTS, clock, listener);
    }

    static ManagerRaft start(
            ManagerId self,
            RatisSettings settings,
            Scheduler scheduler,
            SnapshotSchedule schedule,
            NanoClock clock,
            Listener listener)
            throws IOException {
        return new ManagerRaft(self, settings, scheduler, schedule, clock, listener);
    }

    private ManagerStateMachine machine(GroupId opened, SnapshotSchedule schedule, NanoClock clock) {
        return new ManagerStateMachine(
                GroupDirectory.of(storage, opened), storage.resolve(NEW_SNAPSHOT), schedule, clock, new Relay());
    }

    /** The group, to be looked at and changed. */
    public MemberGroup members() {
        return members;
    }

    /** Completes on a network thread if the leader lacks committed entries; this member then refuses all requests. */
    public CompletionStage<CommittedLogGuard.Conflict> conflict() {
        return conflict;
    }

    /** Where Raft reaches the other members. */
    public MemberAddresses addresses() {
        return node.addresses();
    }

    /** The fsyncs and elections of this member. */
    public RaftMetrics metrics() {
        return node.metrics();
    }

    /** The port of Raft. */
    public int port() {
        return node.port();
    }

    /**
     * Whether this process has a log of the group, with its term and vote. A voter's term and vote are restored if they
     * were lost.
     */
    public boolean hasLog(GroupId wanted) {
        return disk("inspected", () -> {
            GroupDirectory log = GroupDirectory.of(storage, wanted);
            LostTermAndVote.restoreIfLost(log, node.id());
            return log.holdsTermAndVote();
        });
    }

    /**
     * Atomically creates the log of a group with these initial members, so that it can be opened like any other. The
     * caller must ensure that this process has never been a member: a member that lost its votes could help to elect a
     * second leader.
     */
    public void makeLog(GroupId wanted, List<ManagerRecord> managers) {
        List<RaftMember> members = managers.stream()
                .map(manager -> new RaftMember(manager.id().value(), manager.raftAddress()))
                .toList();
        boolean unused = disk("created", () -> {
            DurableFiles.deleteTree(node.directoryOf(wanted));
            GroupDirectory.of(storage, wanted).makeFirst(members);
            return true;
        });
    }

    /**
     * Makes the log of a manager that is to join a group, durably: without voters, so that it takes no part before a
     * leader makes it a voter, and with a term below which it obeys no leader. What was there was never opened, and is
     * thrown away.
     *
     * @param termFloor at most the term of the group's present leader: above it that leader could never add this
     *     manager
     */
    public void makeJoiningLog(GroupId wanted, long termFloor) {
        boolean unused = disk("created", () -> {
            DurableFiles.deleteTree(node.directoryOf(wanted));
            GroupDirectory.of(storage, wanted).makeJoining(termFloor, node.id());
            return true;
        });
    }

    /**
     * Must be called before the group is opened if the host shut down uncleanly, because a vote of this member may have
     * been lost.
     *
     * @throws RingKvException if more than that has vanished. It shows only before the term is raised: in a later term
     *     a leader may have removed what was acknowledged
     */
    public void forgetVotes(GroupId wanted) {
        boolean unused = disk("changed", () -> {
            GroupDirectory directory = GroupDirectory.of(storage, wanted);
            checkEnd(directory);
            directory.raiseTermAfterHostStop(node.id());
            return true;
        });
    }

    /** See {@link GroupDirectory#isVoter}. */
    public boolean isVoter(GroupId wanted) {
        return disk("read", () -> GroupDirectory.of(storage, wanted).isVoter(node.id()));
    }

    /** Work on the disk. */
    @FunctionalInterface
    private interface DiskWork {
        boolean run() throws IOException;
    }

    private static boolean disk(String what, DiskWork work) {
        try {
            return work.run();
        } catch (IOException e) {
            throw unreadable("The manager's log could not be " + what, e);
        }
    }

    /**
     * Opens the group from its log on disk. After a timeout the group goes on opening, and the next call waits for
     * that.
     *
     * @throws RingKvException if it does not open in time
     */
    public void open(GroupId wanted) {
        open(wanted, OPEN_TIMEOUT_MILLIS);
    }

    void open(GroupId wanted, long timeoutMillis) {
        CompletableFuture<Void> attempt = opening;
        if (attempt == null || attempt.isCompletedExceptionally()) {
            boolean unused = disk("opened", () -> {
                checkEnd(GroupDirectory.of(storage, wanted));
                return true;
            });
            attempt = node.open(wanted).thenAccept(opened -> {
                group = wanted;
                listener.changed();
                if (opened.isSoleVoter()) {
                    node.campaign(opened);
                }
            });
            opening = attempt;
        }
        await(attempt, wanted, timeoutMillis);
    }

    /** Starts the first election of a new group, without waiting for a timeout. */
    public void campaign() {
        RaftDivision opened = division();
        if (opened != null && opened.newestConfiguration().index() < 0) {
            node.campaign(opened);
        }
    }

    /** A log that ends below what this manager acknowledged has lost entries that the others count on. */
    private static void checkEnd(GroupDirectory log) throws IOException {
        String lost = LostTail.of(log);
        if (lost != null) {
            throw new LostLogException("in " + log.path() + " " + lost);
        }
    }

    private void await(CompletableFuture<Void> attempt, GroupId wanted, long timeoutMillis) {
        try {
            attempt.get(timeoutMillis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RingKvException(ErrorCode.SHUTTING_DOWN, "Interrupted while opening the manager's log", e);
        } catch (TimeoutException e) {
            throw RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                    .sentence("Opening the manager's log in " + storage + " timed out after " + timeoutMillis + " ms")
                    .advice("The next attempt continues. If this recurs, check the latency of the disk")
                    .build();
        } catch (ExecutionException e) {
            throw unreadable(
                    "The manager's log " + wanted + " could not be opened", e.getCause() == null ? e : e.getCause());
        }
    }

    private static RingKvException unreadable(String sentence, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LostLogException lost) {
                return RingKvException.builder(ErrorCode.DATA_DIRECTORY_UNREADABLE)
                        .sentence(sentence)
                        .reason(String.valueOf(lost.getMessage()))
                        .advice(
                                "Replace this manager: move its data directory away (manager/ in that of a node), and start the node again, or the manager with --join. If it was the only manager, then stop the node, and rebuild the group with ringkv manager recover, by steps 1 to 3 of \"A lost majority\" in docs/operate/disaster-recovery.md")
                        .cause(failure)
                        .build();
            }
        }
        return new RingKvException(ErrorCode.DATA_DIRECTORY_UNREADABLE, sentence, failure);
    }

    @Override
    public ClusterState state() {
        return state;
    }

    @Override
    public DigestAt digest() {
        RaftDivision division = division();
        return division != null && division.machine() instanceof ManagerStateMachine machine
                ? machine.digest()
                : DigestAt.getDefaultInstance();
    }

    @Override
    public Leadership leadership() {
        RaftDivision division = division();
        if (division == null) {
            return Leadership.NONE;
        }
        DivisionState now = division.state();
        // Ratis still considers a member with a failed state machine the leader, although its state is stale.
        boolean isSound = division.machine().failure() == null;
        boolean leads = isSound && now.running() && now.leader() && now.ready() && now.settled();
        return new Leadership(leads, now.term(), now.leaderHint() == 0 ? null : new ManagerId(now.leaderHint()));
    }

    @Override
    public CompletionStage<Applied> propose(LoggedCommand command) {
        return proposeBytes(EntryCodec.encode(command));
    }

    @Override
    public CompletableFuture<Void> allApplied() {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        Runnable closed = () -> applied.completeExceptionally(notOpen());
        RaftDivision division = division();
        if (division == null) {
            closed.run();
        } else {
            division.machine().whenApplied(division.lastLogged().index(), () -> applied.complete(null), closed);
        }
        return applied;
    }

    private static ProposalFailedException notOpen() {
        return new ProposalFailedException(true, "the manager group is not open in this process");
    }

    CompletionStage<Applied> proposeBytes(byte[] entry) {
        RaftDivision division = division();
        if (division == null) {
            return CompletableFuture.failedFuture(notOpen());
        }
        return division.propose(entry).thenApply(Applied.class::cast).exceptionally(failure -> {
            Throwable cause = Futures.cause(failure);
            boolean notAppended = cause instanceof ProposalException refused && refused.notAppended();
            throw new ProposalFailedException(notAppended, String.valueOf(cause.getMessage()));
        });
    }

    @Override
    public Map<ManagerId, Long> silentMillis() {
        RaftDivision division = division();
        Map<ManagerId, Long> silent = new TreeMap<>();
        if (division != null) {
            for (FollowerProgress follower : division.followers()) {
                silent.put(new ManagerId(follower.id()), follower.silentMillis());
            }
        }
        return silent;
    }

    private void closeLongSegment(RaftDivision division) {
        long applied = division.machine().appliedIndex();
        if (applied - closedSegmentAt < SEGMENT_ENTRIES_MAX || !division.state().running()) {
            return;
        }
        closedSegmentAt = applied;
        try {
            new LogCompaction(division).closeSegment();
        } catch (IOException e) {
            LOG.warn("event=log-segment-not-closed", e);
        }
    }

    /**
     * Looks after what happens without any entry: snapshots that are due, and whether Raft still runs; it may close
     * itself while the process lives on. To be called every second or so.
     */
    public void tick() {
        RaftDivision division = division();
        if (division == null) {
            return;
        }
        division.machine().tickSnapshots();
        closeLongSegment(division);
        if (division.machine().failure() != null) {
            // Repeated on every call, because elections cannot be disabled yet on a member that is still being added.
            CompletableFuture<Void> unused = division.neverStandAgain();
            CompletableFuture<Void> ignored = division.state().leader()
                    ? division.stepDown(STEP_DOWN_MILLIS)
                    : CompletableFuture.completedFuture(null);
        }
        String lifeCycle = division.state().lifeCycle();
        endedLooks = ENDED.contains(lifeCycle) ? endedLooks + 1 : 0;
        // Raft also closes the group of one that is no longer a member; it learns that from the others in the meantime.
        if (!node.isRunning() || endedLooks > ENDED_LOOKS) {
            listener.failed(explainClosedGroup(lifeCycle));
        }
    }

    /** Ratis closes a group after a failed write without passing on the cause, so this tries a write of its own. */
    private RingKvException explainClosedGroup(String lifeCycle) {
        Path probe = storage.resolve(WRITE_PROBE);
        try {
            DurableFiles.replace(probe, new byte[1]);
            DurableFiles.delete(probe);
        } catch (IOException e) {
            return new RingKvException(ErrorCode.DISK_FAILED, "The manager cannot write to " + storage, e);
        }
        return new RingKvException(
                ErrorCode.INTERNAL, "Ratis closed the manager's Raft group; its life cycle state is " + lifeCycle);
    }

    /**
     * Hands leadership to another member, if this one leads; waits for it, bounded. If none takes it they elect one
     * later.
     */
    public void handLeadershipAway(long timeoutMillis) {
        transfer.drain(Stream.ofNullable(division()).toList(), timeoutMillis);
    }

    @Nullable
    RaftDivision division() {
        GroupId open = group;
        return open == null ? null : node.division(open);
    }

    /** Closes the log cleanly, and fsyncs its directory. */
    @Override
    public void close() {
        node.close();
        GroupId closed = group;
        if (closed != null) {
            boolean unused = disk("synced to disk", () -> {
                GroupDirectory.of(storage, closed).force();
                return true;
            });
        }
    }

    /** From the state machine to the owner. */
    private final class Relay implements ManagerStateMachine.Observer {

        @Override
        public void stateIs(ClusterState newer) {
            state = newer;
            listener.changed();
        }

        @Override
        public void requireLevel(int level) {
            listener.requireLevel(level);
        }

        @Override
        public void leadershipChanged() {
            listener.changed();
        }

        @Override
        public void failed(boolean isUnreadable, String reason) {
            listener.failed(new RingKvException(
                    isUnreadable ? ErrorCode.LOG_ENTRY_UNKNOWN : ErrorCode.INTERNAL,
                    "This manager can no longer apply its log: it " + reason));
        }

        @Override
        public void logFailed(Throwable cause) {
            listener.failed(new RingKvException(ErrorCode.DISK_FAILED, "The manager's log cannot be written", cause));
        }
    }
}
