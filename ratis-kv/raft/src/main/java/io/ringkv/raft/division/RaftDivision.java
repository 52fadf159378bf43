package io.ringkv.raft.division;

import io.ringkv.common.id.GroupId;
import io.ringkv.raft.DivisionState;
import io.ringkv.raft.FollowerProgress;
import io.ringkv.raft.LogPosition;
import io.ringkv.raft.Proposal;
import io.ringkv.raft.ProposalException;
import io.ringkv.raft.RaftIds;
import io.ringkv.raft.RaftMember;
import io.ringkv.raft.RatisRequests;
import io.ringkv.raft.replication.Replicator;
import io.ringkv.raft.storage.GroupDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.JavaUtils;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/**
 * This process' member of one open Raft group (a "division" in Ratis): its state, proposals, leadership transfers and
 * voter changes.
 *
 * <p>Threading: all methods from any thread. {@link #state}, {@link #propose}, {@link #configurationTerm} and
 * {@link #followers} neither wait nor do IO, except that a proposal takes the division's monitor, as does every append.
 * The others may wait for a short time and belong on a control thread.
 */
public final class RaftDivision {
    private record Voters(RaftConfiguration configuration, Set<Long> current, Set<Long> previous) {}

    private record ConfigurationTerm(RaftConfiguration configuration, long term) {}

    private final RaftServer server;
    private final RaftServer.Division division;
    private final ElectionControl elections;
    private final LeaderTransfer transfer;
    private final GroupId group;
    private final Replicator replicator;
    private final RaftGroupId ratisGroup;
    private final ClientId clientId;
    private final AtomicLong callIds;
    private final Path storageDirectory;
    private final int proposalByteLimit;
    private volatile @Nullable Voters voters;
    private volatile @Nullable ConfigurationTerm configurationTerm;

    public RaftDivision(
            RaftServer server,
            RaftServer.Division division,
            GroupId group,
            Replicator replicator,
            ClientId clientId,
            AtomicLong callIds,
            Path storageDirectory,
            int proposalByteLimit,
            long absentAt) {
        this.server = server;
        this.division = division;
        this.elections = new ElectionControl(server, division, absentAt);
        this.transfer = new LeaderTransfer(server, division, clientId, callIds);
        this.group = group;
        this.replicator = replicator;
        this.ratisGroup = RaftIds.group(group);
        this.clientId = clientId;
        this.callIds = callIds;
        this.storageDirectory = storageDirectory;
        this.proposalByteLimit = proposalByteLimit;
    }

    /** The group. */
    public GroupId group() {
        return group;
    }

    /** Returns the current state, read in the order that {@link DivisionState} documents. */
    public DivisionState state() {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        LifeCycle.State lifeCycle = info.getLifeCycleState();
        boolean leader = info.isLeader();
        boolean ready = leader && info.isLeaderReady();
        boolean settled = info.getCurrentTerm() == term;
        if (lifeCycle == LifeCycle.State.NEW || lifeCycle.isClosingOrClosed()) {
            // The log is not open: asking it would throw (Ratis: ServerState#getLog, OpenCloseState).
            return DivisionState.withoutLog(
                    lifeCycle.name(), info.getCurrentRole().name(), term, leader, ready, settled);
        }
        long commitIndex = division.getRaftLog().getLastCommittedIndex();
        Voters now = voters();
        return new DivisionState(
                lifeCycle == LifeCycle.State.RUNNING,
                lifeCycle.name(),
                info.getCurrentRole().name(),
                term,
                leader,
                ready,
                settled,
                commitIndex,
                now.current(),
                now.previous(),
                now.configuration().getLogEntryIndex(),
                RaftIds.memberOrZero(info.getLeaderId()));
    }

    /**
     * Last entry of the log, committed or not; if the log is empty, that of the newest snapshot. NONE if there is
     * neither, or the log is not open. Also for a member that is still being caught up.
     */
    public LogPosition lastLogged() {
        try {
            TermIndex last = division.getRaftLog().getLastEntryTermIndex();
            SnapshotInfo snapshot = last == null ? division.getStateMachine().getLatestSnapshot() : null;
            TermIndex end = snapshot == null ? last : snapshot.getTermIndex();
            return end == null ? LogPosition.NONE : new LogPosition(end.getTerm(), end.getIndex());
        } catch (IllegalStateException e) {
            // Closed between the questions (Ratis: ServerState#getLog, OpenCloseState).
            return LogPosition.NONE;
        }
    }

    /**
     * Term of this division if it is RUNNING, else 0: the answer to another server's barrier. The term is read first,
     * so that a division that is replaced meanwhile cannot lend its term to the new one.
     */
    public long runningTerm() {
        DivisionInfo info = division.getInfo();
        long term = info.getCurrentTerm();
        return info.getLifeCycleState() == LifeCycle.State.RUNNING ? term : 0;
    }

    /** Whether it is RUNNING, leads and is ready to, as far as it knows: {@link #state} in brief. */
    public boolean leadsAndIsReady() {
        DivisionInfo info = division.getInfo();
        return info.getLifeCycleState() == LifeCycle.State.RUNNING && info.isLeader() && info.isLeaderReady();
    }

    /** Whether this member is a majority by itself. */
    public boolean isSoleVoter() {
        Voters now = voters();
        return now.previous().isEmpty() && now.current().equals(Set.of(RaftIds.member(division.getId())));
    }

    @SuppressWarnings("ReferenceEquality")
    private Voters voters() {
        RaftConfiguration configuration = division.getRaftConf();
        Voters known = voters;
        if (known == null || known.configuration() != configuration) {
            known = new Voters(
                    configuration, ids(configuration.getCurrentPeers()), ids(configuration.getPreviousPeers()));
            voters = known;
        }
        return known;
    }

    private static Set<Long> ids(Collection<RaftPeer> peers) {
        return peers.stream().map(peer -> RaftIds.member(peer.getId())).collect(Collectors.toUnmodifiableSet());
    }

    /** Voters of the newest configuration with their addresses. */
    public List<RaftMember> members() {
        return division.getRaftConf().getCurrentPeers().stream()
                .map(peer -> new RaftMember(RaftIds.member(peer.getId()), peer.getAddress()))
                .toList();
    }

    /**
     * Position of the newest configuration that this member knows, committed or not. The index is -1 if it knows none
     * from a log, and the term is 0 if unknown. Also works for a closed division.
     */
    public LogPosition newestConfiguration() {
        long index = division.getRaftConf().getLogEntryIndex();
        return index < 0 ? LogPosition.NONE : new LogPosition(configurationTerm(), index);
    }

    /**
     * Term of the entry that holds the newest configuration; 0 when it is not known. Reads a small file once per
     * configuration that is not in the log any more.
     */
    @SuppressWarnings("ReferenceEquality")
    public long configurationTerm() {
        RaftConfiguration configuration = division.getRaftConf();
        ConfigurationTerm known = configurationTerm;
        if (known == null || known.configuration() != configuration) {
            known = new ConfigurationTerm(configuration, findTerm(configuration.getLogEntryIndex()));
            if (known.term() > 0) {
                configurationTerm = known;
            }
        }
        return known.term();
    }

    private long findTerm(long index) {
        try {
            TermIndex at = division.getRaftLog().getTermIndex(index);
            if (at != null) {
                return at.getTerm();
            }
            LogPosition noted = GroupDirectory.of(storageDirectory, group).notedConfiguration();
            return noted.index() == index ? noted.term() : 0;
        } catch (IOException | IllegalStateException e) {
            // Ratis: the log is closed.
            return 0;
        }
    }

    /** If this member leads: the progress of each follower, including one that is still being caught up. Else empty. */
    public List<FollowerProgress> followers() {
        return followersOf(division);
    }

    /** See {@link Replicator#streamedMillis}. */
    public long streamedMillis(long follower) {
        return replicator.streamedMillis(ratisGroup, follower);
    }

    /** See {@link Replicator#coldAmong}. */
    public Set<Long> coldAmong(Collection<Long> members) {
        return replicator.coldAmong(members);
    }

    /** See {@link Replicator#lagMillis}. */
    public long lagMillis() {
        return replicator.lagMillis();
    }

    /** See {@link Replicator#connectedMillis}. */
    public long connectedMillis(long member) {
        return replicator.connectedMillis(member);
    }

    /** The {@link #followers} of a division of Ratis. */
    @SuppressWarnings("MixedMutabilityReturnType")
    public static List<FollowerProgress> followersOf(RaftServer.Division division) {
        long[] match = division.getInfo().getFollowerMatchIndices();
        if (match == null) {
            return List.of();
        }
        List<ServerRpcProto> infos;
        try {
            RoleInfoProto role = division.getInfo().getRoleInfoProto();
            infos = role.getLeaderInfo().getFollowerInfoList();
        } catch (IllegalStateException e) {
            // Ratis: its term ended between the two questions (LeaderStateImpl#getCurrentTerm).
            return List.of();
        }
        if (infos.size() != match.length) {
            // The followers changed between the two questions; the next report has them.
            return List.of();
        }
        List<FollowerProgress> progress = new ArrayList<>(match.length);
        for (int i = 0; i < match.length; i++) {
            ServerRpcProto info = infos.get(i);
            progress.add(new FollowerProgress(
                    RaftIds.member(RaftPeerId.valueOf(info.getId().getId())),
                    match[i],
                    info.getLastRpcElapsedTimeMs()));
        }
        return progress;
    }

    /**
     * If this member leads: the member that is being caught up before it becomes a voter. Else, or if there is none, 0.
     * It is the follower that is in no configuration yet (Ratis: {@code LeaderStateImpl#startSetConfiguration}).
     */
    public long staged() {
        Voters now = voters();
        return followers().stream()
                .map(FollowerProgress::id)
                .filter(id -> !now.current().contains(id) && !now.previous().contains(id))
                .findFirst()
                .orElse(0L);
    }

    /**
     * Proposes an entry to this division, which must lead.
     *
     * <p>Submitted to the division itself: {@code RaftServer#submitClientRequestAsync} would hand it to another thread
     * and wait for that (Ratis: {@code RaftServerImpl#executeSubmitClientRequestAsync}).
     *
     * @return completes with what the state machine answered, on the applying thread, or with a
     *     {@link ProposalException}
     */
    public CompletableFuture<Object> propose(byte[] entry) {
        Proposal proposal = new Proposal(entry);
        if (entry.length > proposalByteLimit) {
            // Ratis would step down: RaftLogBase#appendImpl throws, with leaderShouldStepDown.
            proposal.fail(
                    ProposalException.Reason.TOO_LARGE,
                    0,
                    "The log entry has " + entry.length + " bytes (limit: " + proposalByteLimit + ").");
            return proposal.outcome();
        }
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(clientId)
                .setServerId(division.getId())
                .setGroupId(ratisGroup)
                .setCallId(callIds.incrementAndGet())
                .setMessage(proposal)
                .setType(RaftClientRequest.writeRequestType())
                .build();
        try {
            CompletableFuture<RaftClientReply> unused = ((RaftClientAsynchronousProtocol) division)
                    .submitClientRequestAsync(request)
                    .whenComplete((reply, failure) -> settle(proposal, reply, failure));
        } catch (IOException | RuntimeException e) {
            fail(proposal, e);
        }
        return proposal.outcome();
    }

    private static void settle(Proposal proposal, @Nullable RaftClientReply reply, @Nullable Throwable failure) {
        if (failure != null) {
            fail(proposal, JavaUtils.unwrapCompletionException(failure));
        } else if (reply == null || !reply.isSuccess()) {
            fail(proposal, reply == null ? null : reply.getException());
        } else {
            // Answered before this by the state machine; if not, another leader's division applied it for us.
            proposal.fail(ProposalException.Reason.OTHER, 0, "The entry was applied without its outcome.");
        }
    }

    private static void fail(Proposal proposal, @Nullable Throwable cause) {
        long leader = 0;
        ProposalException.Reason reason;
        if (cause instanceof NotLeaderException notLeader) {
            reason = ProposalException.Reason.NOT_LEADER;
            RaftPeer suggested = notLeader.getSuggestedLeader();
            leader = suggested == null ? 0 : RaftIds.memberOrZero(suggested.getId());
        } else if (cause instanceof LeaderNotReadyException) {
            reason = ProposalException.Reason.NOT_READY;
        } else if (cause instanceof LeaderSteppingDownException) {
            reason = ProposalException.Reason.STEPPING_DOWN;
        } else if (cause instanceof ResourceUnavailableException) {
            reason = ProposalException.Reason.OVERLOADED;
        } else if (cause instanceof ServerNotReadyException) {
            reason = ProposalException.Reason.NOT_RUNNING;
        } else {
            reason = ProposalException.Reason.OTHER;
        }
        String text = cause == null ? "no reason given" : cause.toString();
        proposal.fail(reason, leader, text);
    }

    /**
     * Hands leadership to another voter. Proposals are refused meanwhile. Refused while a change of voters is under way
     * or staged (Ratis: {@code RaftServerImpl#transferLeadershipAsync}).
     *
     * @param timeoutMillis after which this member goes on leading; a failure that says so may still be a success
     * @return completes normally when the other leads
     */
    public CompletableFuture<Void> transferLeadership(long target, long timeoutMillis) {
        return transfer.to(target, timeoutMillis);
    }

    /** Fails the change of voters whose new member is {@linkplain #staged being caught up}, if there is one. */
    void abortStagedChange() {
        StagedVoterChange.abort(division, replicator);
    }

    /** Stops leading without naming a successor; this also ends a staged change of voters. */
    public CompletableFuture<Void> stepDown(long timeoutMillis) {
        return transfer.toAnybody(timeoutMillis);
    }

    /**
     * Stops this member from starting elections until the division is reopened. It still votes and keeps its log. Used
     * for a replica whose state has failed and which must not lead. Fails while the division is not RUNNING; retry
     * then.
     */
    public CompletableFuture<Void> neverStandAgain() {
        return elections.end();
    }

    /**
     * Adds or removes one voter, if the present voters are those expected.
     *
     * <p>One at a time, always: Ratis leaves the joint configuration at every election (Ratis:
     * {@code LeaderStateImpl.StartupLogEntry} appends the new configuration alone), so a request that changes two can
     * split the group. A leader must not remove itself: it deadlocks its division.
     *
     * @return completes when the new configuration is committed. May take indefinitely while a new voter is unreachable
     *     between answers; give it a deadline and step down to end it
     * @throws IllegalArgumentException if the two sets do not differ by exactly one voter
     */
    public CompletableFuture<Void> changeVoters(List<RaftMember> expected, List<RaftMember> wanted) {
        Set<Long> before = expected.stream().map(RaftMember::id).collect(Collectors.toUnmodifiableSet());
        Set<Long> after = wanted.stream().map(RaftMember::id).collect(Collectors.toUnmodifiableSet());
        long added = after.stream().filter(id -> !before.contains(id)).count();
        long removed = before.stream().filter(id -> !after.contains(id)).count();
        if (added + removed != 1) {
            throw new IllegalArgumentException("change of voters: " + added + " added, " + removed
                    + " removed (expected: exactly one of them, once)");
        }
        if (!after.contains(RaftIds.member(division.getId()))) {
            throw new IllegalArgumentException("change of voters: the leader cannot remove itself");
        }
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(RaftIds.peers(expected))
                .setServersInNewConf(RaftIds.peers(wanted))
                .build();
        return RatisRequests.outcomeOnOtherThread(() -> server.setConfigurationAsync(new SetConfigurationRequest(
                clientId, division.getId(), ratisGroup, callIds.incrementAndGet(), arguments)));
    }

    /** For tests, which send it what another server would. */
    public RaftServer.Division ratis() {
        return division;
    }

    /** Controls whether this member starts elections. */
    public ElectionControl elections() {
        return elections;
    }

    /** The state machine of this division. */
    public LogStateMachine machine() {
        return (LogStateMachine) Objects.requireNonNull(division.getStateMachine(), "state machine");
    }
}
