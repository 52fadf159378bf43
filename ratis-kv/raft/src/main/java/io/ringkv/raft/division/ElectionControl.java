package io.ringkv.raft.division;

import io.ringkv.raft.RatisRequests;
import io.ringkv.raft.storage.RaftMetaFile;
import io.ringkv.raft.workaround.RatisInternals;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses and resumes the elections of one member, and lets it vote or campaign where Ratis would leave it stuck.
 * Thread-safe.
 *
 * <p>Ratis has one switch to pause elections, and there are three independent reasons to use it: the replica has failed
 * and must not lead until it is reopened; the member does not know yet that it is a voter; or it is replaying its log.
 * Elections resume only when none applies. The member votes in all three cases.
 *
 * <p><b>Replay.</b> A restarted member has all entries long before it has applied them, and can win an election like
 * any other, but a leader serves nothing until it has applied everything. So it starts no election until it has nearly
 * caught up. This cannot leave the group leaderless: the backlog is committed and is applied without a leader. If only
 * this member can win, the group has to wait for its replay anyway.
 *
 * <p><b>A voter that was never informed.</b> A joining member starts to take part only when a leader tells it to
 * (Ratis: {@code RaftServerImpl#appendEntriesAsync}). If the leader dies permanently after replicating the new
 * configuration to the others only, they may need this member's vote to elect a successor: three of four voters are
 * left.
 *
 * <p>In that case this class injects the heartbeat that the candidate would send as leader, with the next term. That is
 * safe: a term may be raised at any time, and the vote that follows obeys the usual rules. This member's log is a
 * prefix of the group's, and its term is at least its term floor (see {@link RaftMetaFile}). Mistaking the candidate
 * for the leader costs only time: another winner of the same term is accepted in the next term.
 *
 * <p><b>A former member.</b> A server keeps its id when its replica is deleted and recreated. Old configurations that
 * name the server mean the former replica, and so does a candidate that knows no newer ones. So the member votes only
 * once its log holds the committed configuration that excluded it, which makes its log newer than that of any such
 * candidate.
 */
public final class ElectionControl {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionControl.class);
    private static final ClientId CLIENT = ClientId.randomId();

    /** Upper bound on the threads of a division, which has only a handful. */
    private static final int MOST_THREADS = 256;

    /**
     * So many entries are applied in less than an election takes, and a follower that keeps up is never so far behind.
     */
    static final long MOST_UNAPPLIED = 500;

    /** The same for large entries, of which far fewer take that long: twice the largest. */
    private static final long MOST_UNAPPLIED_BYTES = 8L << 20;

    private static final Method BECOME_CANDIDATE =
            RatisInternals.method(RatisInternals.DIVISION, "changeToCandidate", boolean.class);

    private static final Method SET_LEADER =
            RatisInternals.method(RatisInternals.STATE.getType(), "setLeader", RaftPeerId.class, Object.class);

    private static final Field TIMEOUT_MAX = RatisInternals.field(
            RatisInternals.type("org.apache.ratis.server.impl.DivisionPropertiesImpl"), "rpcTimeoutMax");

    private static final Class<?> CONTACT =
            RatisInternals.type("org.apache.ratis.server.impl.FollowerState$UpdateType");

    private static final Method NOTE_CONTACT =
            RatisInternals.method(RatisInternals.DIVISION, "updateLastRpcTime", CONTACT);

    /** The kind of contact that only restarts the timer. Others also count the calls in progress. */
    private static final Field PLAIN_CONTACT = RatisInternals.field(CONTACT, "REQUEST_VOTE");

    private final ElectionTimer timer = new ElectionTimer();
    private final RaftServer server;
    private final RaftServer.Division division;
    private final long absentAt;
    // All written under this, and each change is followed by setSwitch.
    private boolean ended;
    private volatile boolean uninformed;
    private volatile boolean replaying;

    /** Ratis rejected the last request to pause or resume elections. */
    private volatile boolean isSwitchInDoubt;

    /** A replay has ended, and it has not been checked since whether the member is stuck as a candidate. */
    private final AtomicBoolean hasReplayed = new AtomicBoolean();

    /** Allows only one injected heartbeat at a time, because it may block on a hung disk. */
    private final AtomicBoolean isFollowing = new AtomicBoolean();

    /** Ratis has accepted the permanent pause. */
    private volatile boolean isEndTaken;

    /**
     * @param absentAt index of a committed configuration that excludes this member; -1 = it was never a member before
     */
    public ElectionControl(RaftServer server, RaftServer.Division division, long absentAt) {
        this.server = server;
        this.division = division;
        this.absentAt = absentAt;
    }

    /**
     * Pauses elections until the division is reopened. Retry until it succeeds: Ratis rejects the request for a member
     * that is still being added (Ratis: {@code RaftServerImpl#leaderElectionManagementAsync}), which would campaign
     * later.
     */
    public synchronized CompletableFuture<Void> end() {
        ended = true;
        return isEndTaken
                ? CompletableFuture.completedFuture(null)
                : setSwitch().thenRun(() -> isEndTaken = true);
    }

    /**
     * Lets the member vote if it is still waiting for a leader to activate it. Call it before the candidate's request
     * is delivered, so that the vote counts.
     */
    public void activateUninformedVoter(RaftPeerId candidate) {
        DivisionInfo info = division.getInfo();
        RaftConfiguration configuration = division.getRaftConf();
        if (info.getLifeCycleState() != LifeCycle.State.STARTING
                || configuration.getLogEntryIndex() < absentAt
                || configuration.getPeer(candidate) == null) {
            return;
        }
        long term = info.getCurrentTerm() + 1;
        LOG.warn(
                "event=untold-voter-takes-part member={} term={} candidate={}",
                division.getMemberId(),
                term,
                candidate);
        if (!follow(candidate, term)) {
            return;
        }
        // Its own configuration does not list it as a voter, so it would close itself if it started an election (Ratis:
        // LeaderElection#askForVotes).
        synchronized (this) {
            uninformed = true;
            logFailure(setSwitch());
        }
    }

    /**
     * Does what the election timeout would do now (Ratis: {@code FollowerState#runImpl}). Raft is safe with any
     * timeout, and the pre-vote protects a leader that this member has not heard of.
     *
     * <p>It takes the division's monitor as Ratis' timer does, with no other lock held. That may wait for the disk, so
     * do not call it on an event loop.
     *
     * @param term the member's term when it was opened or lost its leader; in a later one, it or another member has won
     *     a pre-vote
     * @return whether a later call may still start an election
     */
    public boolean campaign(long term) {
        checkReplay();
        if (!mayStand()) {
            return false;
        }
        synchronized (division) {
            DivisionInfo info = division.getInfo();
            if (info.getLifeCycleState() != LifeCycle.State.RUNNING
                    || info.getCurrentTerm() != term
                    || info.getLeaderId() != null) {
                return false;
            }
            try {
                if (info.isFollower()) {
                    BECOME_CANDIDATE.invoke(division, false);
                }
                return true;
            } catch (ReflectiveOperationException e) {
                LOG.warn("event=election-not-started member={}", division.getMemberId(), e);
                return false;
            }
        }
    }

    /**
     * Adapts the election timeout, and returns true once when the leader has been silent for that long. One thread must
     * call it {@link ElectionTimer#CHECKS_PER_TIMEOUT} times per timeout.
     *
     * @param timeoutMillis the configured upper bound of the timeout
     * @param lagMillis by how much this server has lately been late with its peers' messages
     */
    public boolean checkSilence(int timeoutMillis, long lagMillis) {
        DivisionInfo info = division.getInfo();
        if (info.isLeader()) {
            timer.onLeaderContact();
        }
        boolean mustWait = replaying || uninformed;
        int factor = timer.adapt(!mustWait && info.isCandidate(), (double) lagMillis / timeoutMillis);
        if (factor * timeoutMillis != division.properties().maxRpcTimeoutMs()) {
            setTimeout(factor * timeoutMillis);
        }
        if (!mustWait && info.getLeaderId() != null && timer.isInAddedTime()) {
            restartRatisTimer();
        }
        return !mustWait && timer.expires();
    }

    /**
     * Keeps a follower from starting an election and from granting a pre-vote, which Ratis does after the lower bound
     * of the timeout. That bound cannot be raised instead: Ratis reads the two bounds one after the other, and fails if
     * they cross (Ratis: {@code RaftServerImpl#getRandomElectionTimeout}).
     */
    private void restartRatisTimer() {
        try {
            NOTE_CONTACT.invoke(division, PLAIN_CONTACT.get(null));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("The election timer of a Ratis division is not accessible", e);
        }
    }

    /** Whether the silence that {@link #checkSilence} has reported still lasts. */
    public boolean isLeaderSilent() {
        return timer.isSilent();
    }

    /** Notes that another member has asked for a vote or a pre-vote. */
    public void onVoteRequest() {
        timer.onVoteRequest();
    }

    /** Ratis also lets a leader wait this long for a majority (Ratis: {@code LeaderStateImpl#checkLeadership}). */
    private void setTimeout(int millis) {
        LOG.debug("event=election-timeout-changed member={} millis={}", division.getMemberId(), millis);
        try {
            TIMEOUT_MAX.set(division.properties(), TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
        } catch (IllegalAccessException e) {
            throw new LinkageError("The election timeout of a Ratis division is not accessible", e);
        }
    }

    /**
     * Makes a follower forget its leader, so that it grants pre-votes at once (Ratis: {@code VoteContext#checkLeader})
     * and may {@link #campaign}. The leader's next message on the Raft port undoes that. No append may be in progress,
     * because it could truncate the first entry that this member writes as the next leader.
     *
     * @return false if the member is not a follower in this term
     */
    public boolean forgetLeader(long term) {
        synchronized (division) {
            DivisionInfo info = division.getInfo();
            if (info.getLifeCycleState() != LifeCycle.State.RUNNING
                    || !info.isFollower()
                    || info.getCurrentTerm() != term
                    || info.getLeaderId() == null) {
                return false;
            }
            try {
                SET_LEADER.invoke(RatisInternals.STATE.get(division), null, "leader lost");
                return true;
            } catch (ReflectiveOperationException e) {
                throw new LinkageError("The leader of a Ratis division is not accessible", e);
            }
        }
    }

    /**
     * Turns a stuck candidate back into a follower. A candidate stops campaigning when it cannot write its next term,
     * as on a full disk (Ratis: {@code LeaderElection#runImpl}), or when it timed out while its elections were paused
     * (Ratis: {@code RoleInfo#startLeaderElection}). It then waits for a leader, which may be impossible to elect
     * without it.
     *
     * <p>This writes nothing and raises no term. The member starts an election by itself at its next timeout.
     */
    public void unblockCandidate() {
        if (isFollowing.compareAndSet(false, true)) {
            try {
                unblockCandidateNow();
            } finally {
                isFollowing.set(false);
            }
        }
    }

    private void unblockCandidateNow() {
        // First: if the term rises meanwhile, the heartbeat is refused, and names no wrong leader for the new one.
        long term = division.getInfo().getCurrentTerm();
        if (mayStand() && isIdleCandidate()) {
            RaftPeerId self = division.getId();
            // A member whose elections were paused still knows the leader of this term, and accepts no other.
            RaftPeerId other = Stream.concat(
                            Stream.ofNullable(division.getInfo().getLeaderId()),
                            division.getRaftConf().getCurrentPeers().stream().map(RaftPeer::getId))
                    .filter(peer -> !peer.equals(self))
                    .findFirst()
                    .orElse(self);
            LOG.info("event=candidate-stands-again member={} term={}", division.getMemberId(), term);
            boolean unused = follow(other, term);
        }
    }

    /**
     * Whether the member appears to be a candidate whose election was suppressed. Such a candidate normally still knows
     * its leader. But voting also clears the leader, so the end of a replay counts too, once. Does not block.
     */
    public boolean hasMissedItsTurn() {
        DivisionInfo info = division.getInfo();
        return info.getCurrentRole() == RaftPeerRole.CANDIDATE
                && (hasReplayed.getAndSet(false) || info.getLeaderId() != null);
    }

    /**
     * Ratis changes the role and begins the election under this monitor (Ratis:
     * {@code RaftServerImpl#changeToCandidate}).
     */
    private boolean isIdleCandidate() {
        synchronized (division) {
            return division.getInfo().getCurrentRole() == RaftPeerRole.CANDIDATE && !isStanding();
        }
    }

    /** Whether an election is under way: each has a thread of its own (Ratis: {@code LeaderElection}). */
    private boolean isStanding() {
        Thread[] threads = new Thread[MOST_THREADS];
        int count = division.getThreadGroup().enumerate(threads);
        return count == threads.length
                || Arrays.stream(threads, 0, count)
                        .anyMatch(thread -> thread.getName().contains("LeaderElection"));
    }

    /**
     * Makes the member a follower, as a heartbeat of a leader does; it stands for election when no other heartbeat
     * comes.
     */
    private boolean follow(RaftPeerId leader, long term) {
        AppendEntriesRequestProto heartbeat = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(leader.toByteString())
                        .setReplyId(division.getId().toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder()
                                .setId(division.getGroup().getGroupId().toByteString())))
                .setLeaderTerm(term)
                .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                .build();
        try {
            AppendEntriesReplyProto unused = server.appendEntries(heartbeat);
            return true;
        } catch (IOException e) {
            LOG.warn("event=member-does-not-follow member={}", division.getMemberId(), e);
            return false;
        }
    }

    /**
     * Notes contact with a leader, which brings the member's configuration up to date, so that it may campaign unless
     * another reason forbids it. Cheap enough to call for every message of a leader.
     */
    public void onLeaderContact() {
        timer.onLeaderContact();
        checkReplay();
        if (!uninformed) {
            return;
        }
        synchronized (this) {
            uninformed = false;
            logFailure(setSwitch());
        }
    }

    /**
     * Pauses elections while the member has many entries to apply, and resumes them afterwards. Call it often; it does
     * no IO.
     */
    public void checkReplay() {
        if (division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING
                || (hasMuchToApply() == replaying && !isSwitchInDoubt)) {
            return;
        }
        synchronized (this) {
            replaying = hasMuchToApply();
            logFailure(setSwitch());
            hasReplayed.set(!replaying);
        }
    }

    /**
     * Whether the member is far behind the highest commit index that it has heard of. Ratis notes the leader's only
     * from a request that fits the log (Ratis: {@code RaftServerImpl#appendEntriesAsync}), so a member that lacks it is
     * behind too.
     */
    public boolean isCatchingUp() {
        if (division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
            return false;
        }
        RaftPeerId leader = division.getInfo().getLeaderId();
        Collection<CommitInfoProto> members = division.getCommitInfos();
        return members.stream().anyMatch(member -> isFarBehind(member.getCommitIndex()))
                || (leader != null
                        && members.stream()
                                .noneMatch(member -> member.getServer().getId().equals(leader.toByteString())));
    }

    private boolean hasMuchToApply() {
        return isFarBehind(division.getRaftLog().getLastCommittedIndex());
    }

    private boolean isFarBehind(long index) {
        long entries = index - division.getInfo().getLastAppliedIndex();
        return entries > MOST_UNAPPLIED
                || (division.getStateMachine() instanceof LogStateMachine machine
                        && entries * machine.recentEntryBytes() > MOST_UNAPPLIED_BYTES);
    }

    /** Whether the member may start elections. */
    public synchronized boolean mayStand() {
        return !ended && !uninformed && !replaying;
    }

    /**
     * Pauses or resumes elections in Ratis. Call it under this object's lock: the request is executed before the call
     * returns (Ratis: {@code RaftServerImpl#executeSubmitServerRequestAsync}), so the last call wins.
     */
    private CompletableFuture<Void> setSwitch() {
        RaftPeerId self = division.getId();
        RaftGroupId group = division.getMemberId().getGroupId();
        return ask(mayStand()
                        ? LeaderElectionManagementRequest.newResume(CLIENT, self, group, 0)
                        : LeaderElectionManagementRequest.newPause(CLIENT, self, group, 0))
                .whenComplete((done, failure) -> isSwitchInDoubt = failure != null);
    }

    private CompletableFuture<Void> ask(LeaderElectionManagementRequest request) {
        return RatisRequests.outcome(() -> server.leaderElectionManagementAsync(request));
    }

    private void logFailure(CompletableFuture<Void> outcome) {
        CompletableFuture<Void> unused = outcome.whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn("event=candidacy-unchanged member={}", division.getMemberId(), failure);
            }
        });
    }
}
