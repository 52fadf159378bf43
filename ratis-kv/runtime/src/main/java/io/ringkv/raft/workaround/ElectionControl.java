package io.ringkv.raft.workaround;

import io.ringkv.raft.RaftNode;
import io.ringkv.raft.storage.RaftMetaFile;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The part of one member in elections, where it is not that of every voter. Thread-safe.
 *
 * <p>There are three reasons not to stand for election, and one switch in Ratis for all: a replica has failed and must not lead
 * as long as it is open, it does not know yet that it is a voter, or it replays its log. The end of one must not end another.
 * None of them keeps a member from voting.
 *
 * <p><b>A member that replays.</b> One that was started again has all entries long before it has applied them, and wins an election
 * as easily as any other; but a leader answers nothing until it has applied all. So it leaves the election to others until it is
 * nearly done. That keeps no group without a leader: what counts is committed already, and is applied without one. Where only this
 * member can win, the group waits for its replay either way.
 *
 * <p><b>Voters that were never told.</b> Ratis lets a member that was prepared to become a voter begin when a leader says so
 * (Ratis: {@code RaftServerImpl#appendEntriesAsync}). A leader that told others of the new voter and then died for good can say
 * it no more, and the others may need just this vote to elect the next one: of four voters, three are left.
 *
 * <p>So the member is sent, from here, the message that the candidate would send it as a leader: no entries, the next term.
 * That is safe: a term may be raised at any time, and the vote that follows is as good as any. The log of this member is a
 * beginning of the group's, and its term is at least that at which it was prepared (see {@link RaftMetaFile}). To take a
 * candidate for a leader costs time at most: another one that wins the same term is believed when the next begins.
 *
 * <p><b>A member that was one before.</b> A server whose replica was deleted and made anew has the same id. Old configurations
 * name it and mean the former replica, and so does a candidate that knows no newer ones. So the vote is given only when this log
 * holds the committed configuration that left the server out: it is then newer than that of any such candidate.
 */
public final class ElectionControl {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionControl.class);
    private static final ClientId CLIENT = ClientId.randomId();

    /** A division has a handful. */
    private static final int MOST_THREADS = 256;

    /** So many entries are applied in less than an election takes, and a follower that keeps up is never so far behind. */
    static final long MOST_UNAPPLIED = 500;

    private final RaftServer server;
    private final RaftServer.Division division;
    private final long absentAt;
    // All written under this, and each change is followed by setSwitch.
    private boolean ended;
    private volatile boolean untold;
    private volatile boolean replays;

    /** Ratis has not taken the last request to set its switch. */
    private volatile boolean isSwitchInDoubt;

    /** A replay has ended, and nobody has looked since whether the member waits as a candidate. */
    private final AtomicBoolean hasReplayed = new AtomicBoolean();

    /** One at a time: it may wait for a disk that hangs. */
    private final AtomicBoolean isFollowing = new AtomicBoolean();

    /** Ratis has taken it that this member is not to stand. */
    private volatile boolean isEndTaken;

    /** @param absentAt where a committed configuration lies that does not name this member; -1 = it was none before */
    public ElectionControl(RaftServer server, RaftServer.Division division, long absentAt) {
        this.server = server;
        this.division = division;
        this.absentAt = absentAt;
    }

    /**
     * From now on this member does not stand, until its division is opened anew. To be called until it succeeds: Ratis refuses
     * for one that is still being let in (Ratis: {@code RaftServerImpl#leaderElectionManagementAsync}), which will stand later.
     */
    public synchronized CompletableFuture<Void> end() {
        ended = true;
        return isEndTaken
                ? CompletableFuture.completedFuture(null)
                : setSwitch().thenRun(() -> isEndTaken = true);
    }

    /**
     * Lets the member vote if it waits to be told that it may. Before the request of the candidate is delivered, so that it
     * counts.
     */
    public void takePartUntold(RaftPeerId candidate) {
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
        // By what it knows it is no voter: it would close itself when it stood for election (Ratis:
        // LeaderElection#askForVotes).
        synchronized (this) {
            untold = true;
            logFailure(setSwitch());
        }
    }

    /**
     * Lets a candidate stand again that has ceased to. It does when it cannot write its next term, as on a full disk (Ratis:
     * {@code LeaderElection#runImpl}), or when its turn came while it was not to stand (Ratis: {@code
     * RoleInfo#startLeaderElection}), and waits for a leader then; there may never be one without it.
     *
     * <p>Nothing is written for that, and no term raised: the member comes to stand by itself when it hears nobody.
     */
    void standAgain() {
        if (isFollowing.compareAndSet(false, true)) {
            try {
                standAgainNow();
            } finally {
                isFollowing.set(false);
            }
        }
    }

    private void standAgainNow() {
        // First: if the term rises meanwhile, the heartbeat is refused, and names no wrong leader for the new one.
        long term = division.getInfo().getCurrentTerm();
        if (mayStand() && isIdleCandidate()) {
            RaftPeerId self = division.getId();
            // One that was kept from standing still knows the leader of this term, and believes no other.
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
     * Whether it seems to be a candidate that was kept from standing. One that stands forgets its leader; but so does one that has
     * voted, so the end of a replay counts too, once. Waits for nothing.
     */
    boolean hasMissedItsTurn() {
        DivisionInfo info = division.getInfo();
        return info.getCurrentRole() == RaftPeerRole.CANDIDATE
                && (hasReplayed.getAndSet(false) || info.getLeaderId() != null);
    }

    /** Ratis changes the role and begins the election under this monitor (Ratis: {@code RaftServerImpl#changeToCandidate}). */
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

    /** Makes the member a follower, as a heartbeat of a leader does; it stands for election when no other heartbeat comes. */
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
     * A leader is there, and tells the member all it did not know: it may stand as every voter does, unless it never may. Costs
     * next to nothing when nothing follows, and may be called with each message of a leader.
     */
    public void isTold() {
        lookAtReplay();
        if (!untold) {
            return;
        }
        synchronized (this) {
            untold = false;
            logFailure(setSwitch());
        }
    }

    /** Keeps the member from standing while it has much to apply, and no longer. To be called often; waits for no disk. */
    void lookAtReplay() {
        if (division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING
                || (hasMuchToApply() == replays && !isSwitchInDoubt)) {
            return;
        }
        synchronized (this) {
            replays = hasMuchToApply();
            logFailure(setSwitch());
            hasReplayed.set(!replays);
        }
    }

    private boolean hasMuchToApply() {
        return division.getRaftLog().getLastCommittedIndex()
                        - division.getInfo().getLastAppliedIndex()
                > MOST_UNAPPLIED;
    }

    /** Whether nothing keeps the member from standing. */
    synchronized boolean mayStand() {
        return !ended && !untold && !replays;
    }

    /**
     * Tells Ratis whether the member may stand. To be called under this: the request is carried out before the call returns (Ratis:
     * {@code RaftServerImpl#executeSubmitServerRequestAsync}), so the last one says what holds.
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
        return RaftNode.outcome(() -> server.leaderElectionManagementAsync(request));
    }

    private void logFailure(CompletableFuture<Void> outcome) {
        CompletableFuture<Void> unused = outcome.whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn("event=candidacy-unchanged member={}", division.getMemberId(), failure);
            }
        });
    }
}
