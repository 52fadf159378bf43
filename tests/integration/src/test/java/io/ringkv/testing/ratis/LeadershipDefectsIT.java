package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.awaitResult;
import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.Await;
import io.ringkv.raft.workaround.LockedElections;
import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bare Ratis 3.3.1 lets a member lead, or elects its successor, when it must not. */
class LeadershipDefectsIT {
    private static final LogEntryProto FIRST = configuration(1, 0, "abc");

    private static ScriptedMembers members;

    @BeforeAll
    static void prepare(@TempDir Path directory) {
        members = new ScriptedMembers(directory);
    }

    @AfterAll
    static void stop() {
        members.close();
    }

    @Test
    @RatisDefect(item = 21, workaround = "the setting that turns off the leader lease in RatisSettings")
    void followerVotesWhileItsLeaderHoldsTheLease() throws Exception {
        ScriptedMember b =
                members.create("abc", properties -> RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, true));
        // This reply extends the lease of a by most of an election timeout.
        b.peer("a", 1).replicate(null, FIRST);

        assertThat(b.peer("c", 1).getsPreVote(FIRST)).isFalse();
        assertThat(b.peer("c", 2).getsVote(FIRST)).isTrue();
    }

    @Test
    @RatisDefect(item = 22, workaround = "TermBarrier, if item 3 is fixed too")
    void leaderWithoutAMajorityStaysUntilItsStagedChangeEnds() throws Exception {
        TimeDuration electionTimeout = TimeDuration.valueOf(20, TimeUnit.MILLISECONDS);
        ScriptedMember b = members.create(
                "abc", properties -> RaftServerConfigKeys.setStagingTimeout(properties, electionTimeout.multiply(25)));
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        b.succeed(a, "a");
        CompletableFuture<RaftClientReply> change = b.changeVoters(ScriptedMember.peers("abcd"));
        // The staging timeout runs from this reply. No member answers after it.
        b.transport().nextAppend("d").rejectWithEmptyLog();
        b.transport().nextAppend("d");

        // A short timeout from the start could depose the leader before the change. The write wakes its checking
        // thread.
        setElectionTimeout(b, electionTimeout);
        CompletableFuture<RaftClientReply> write = b.write("wake up");

        // A leader that checked its majority would step down first, and answer with a NotLeaderException.
        assertThatThrownBy(() -> awaitResult(change)).hasCauseInstanceOf(ReconfigurationTimeoutException.class);
        assertThat(awaitResult(write).getNotLeaderException()).isNotNull();
    }

    private static void setElectionTimeout(ScriptedMember member, TimeDuration timeout)
            throws ReflectiveOperationException {
        Object properties = member.division().properties();
        for (String name : List.of("rpcTimeoutMin", "rpcTimeoutMax")) {
            Field field = properties.getClass().getDeclaredField(name);
            field.setAccessible(true);
            field.set(properties, timeout);
        }
    }

    @Test
    @RatisDefect(
            item = 44,
            workaround =
                    "the check for the current election in LockedElections, and that of the stored vote in LeaderStartCheck")
    void winnerOfAnEarlierTermLeadsInTheTermOfAnotherLeader() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        RaftServer.Division division = b.division();
        Thread election;

        // The monitor delays the winner of term 2 between counting the votes and becoming leader.
        synchronized (division) {
            a.transferLeadership();
            election = awaitElectionAtTheMonitor(division);

            // Ratis would wait for the election's thread if this heartbeat matched the log.
            assertThat(b.peer("c", 3).startAppend(entry(3, 1, "not received"))).isNotDone();
            assertThat(division.getInfo().getLeaderId()).isEqualTo(RaftPeerId.valueOf("c"));
            expireElectionTimer(division);
        }
        Await.until("the election has ended", () -> !election.isAlive());

        assertThat(division.getInfo().isLeader()).isTrue();
        assertThat(division.getInfo().getCurrentTerm()).isEqualTo(3);
    }

    @Test
    @RatisDefect(item = 75, workaround = "LockedElections, unless item 44 still needs it")
    void candidateVotesForItselfWhileAnotherThreadHoldsTheDivisionsMonitor() throws Exception {
        ScriptedMember b = members.create("abc");
        askForPreVotes(b);

        synchronized (b.division()) {
            b.transport().grantPreVotes();
            awaitElectionAtTheMonitor(b.division());

            assertThat(storedVote(b)).isEqualTo(RaftStorageMetadata.valueOf(2, RaftPeerId.valueOf("b")));
        }
    }

    @Test
    void lockedElectionThatIsOvertakenChangesNeitherTermNorVote() throws Exception {
        ScriptedMember b = members.create("abc");
        LockedElections.install(b.division());
        askForPreVotes(b);
        Thread election;

        synchronized (b.division()) {
            b.transport().grantPreVotes();
            election = awaitElectionAtTheMonitor(b.division());
            assertThat(storedVote(b).getTerm()).isEqualTo(1);

            // The member follows c and is a candidate again, so its role does not tell the two elections apart.
            assertThat(b.peer("c", 3).startAppend(entry(3, 1, "not received"))).isNotDone();
            expireElectionTimer(b.division());
        }
        Await.until("the election has ended", () -> !election.isAlive());

        assertThat(storedVote(b)).isEqualTo(RaftStorageMetadata.valueOf(3, null));
        assertThat(b.division().getInfo().isCandidate()).isTrue();
    }

    /** Leaves the member as a candidate in term 1 that waits for pre-votes. */
    private static void askForPreVotes(ScriptedMember member) throws Exception {
        member.peer("a", 1).replicate(null, FIRST);
        expireElectionTimer(member.division());
        member.transport().awaitPreVoteRequests(2);
    }

    private static RaftStorageMetadata storedVote(ScriptedMember member) throws IOException {
        return member.division().getRaftStorage().getMetadataFile().getMetadata();
    }

    /** Returns the thread of the election once it waits for a monitor that the calling thread holds. */
    private static Thread awaitElectionAtTheMonitor(RaftServer.Division division) {
        long holder = Thread.currentThread().threadId();
        Supplier<Optional<Thread>> waiting = () -> Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> division.getThreadGroup().equals(thread.getThreadGroup()))
                .filter(thread -> thread.getName().contains("LeaderElection"))
                .filter(thread -> {
                    ThreadInfo info = ManagementFactory.getThreadMXBean().getThreadInfo(thread.threadId());
                    return info != null && info.getLockOwnerId() == holder;
                })
                .findAny();
        Await.until("the election waits for the monitor", () -> waiting.get().isPresent());
        return waiting.get().orElseThrow();
    }

    /** Does what the timer does: the member becomes a candidate, and keeps its term during the pre-vote. */
    private static void expireElectionTimer(RaftServer.Division division) throws ReflectiveOperationException {
        Method changeToCandidate = division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
        changeToCandidate.setAccessible(true);
        changeToCandidate.invoke(division, false);
    }
}
