package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.awaitResult;
import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.Await;
import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bare Ratis 3.3.1 acknowledges, counts or commits entries that are not safely stored on a majority. */
class AcknowledgementDefectsIT {
    private static final LogEntryProto FIRST = configuration(1, 0, "abc");
    private static final LogEntryProto OLD_1 = entry(1, 1, "old 1");
    private static final LogEntryProto OLD_2 = entry(1, 2, "old 2");
    private static final LogEntryProto OLD_3 = entry(1, 3, "old 3");
    private static final LogEntryProto NEW_1 = entry(2, 1, "new 1");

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
    @RatisDefect(item = 7, workaround = "append-entries.compose.enabled=false in RatisSettings")
    void oneFailedAppendFailsTheNextWhenAppendsAreChained() throws Exception {
        ScriptedMember b = members.create(
                "abc", properties -> RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, true));
        Peer c = b.peer("c", 2);
        c.replicate(null, FIRST, NEW_1);

        // Any failure will do. The log refuses this entry, because its term is below that of its predecessor.
        assertThatThrownBy(() -> c.replicate(NEW_1, OLD_2)).hasMessageContaining("Entry term less than");

        assertThatThrownBy(() -> c.replicate(NEW_1, entry(2, 2, "valid"))).hasMessageContaining("Entry term less than");
    }

    @Test
    @RatisDefect(item = 8, workaround = "the lock per group around appends and votes in RaftRpcInterceptor")
    void followerAcknowledgesToTheOldLeaderAfterVotingForANewOne() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        FutureTask<AppendEntriesReplyProto> append = new FutureTask<>(() -> awaitResult(a.startAppend(FIRST, OLD_1)));
        Thread appending = new Thread(append, "append of the old leader");

        // The read lock stops the append after its term was checked. The vote only reads the log, on this thread.
        try (AutoCloseableLock ignored = ((RaftLogBase) b.log()).readLock()) {
            appending.start();
            Await.until("the append waits for the log", () -> waitsForReadWriteLock(appending));
            assertHoldsNoLock(appending);
            assertThat(b.peer("c", 2).getsVote(FIRST)).isTrue();
        }

        AppendEntriesReplyProto reply = append.get();
        assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(reply.getTerm()).isEqualTo(1);
        assertThat(reply.getMatchIndex()).isEqualTo(1);
    }

    private static boolean waitsForReadWriteLock(Thread thread) {
        Object blocker = LockSupport.getBlocker(thread);
        return blocker != null && blocker.getClass().getEnclosingClass() == ReentrantReadWriteLock.class;
    }

    /** If Ratis is fixed with a lock, the test fails here and does not deadlock in the vote. */
    private static void assertHoldsNoLock(Thread thread) {
        ThreadInfo info =
                ManagementFactory.getThreadMXBean().getThreadInfo(new long[] {thread.threadId()}, true, true)[0];
        assertThat(info.getLockedMonitors()).isEmpty();
        assertThat(info.getLockedSynchronizers()).isEmpty();
    }

    @Test
    @RatisDefect(item = 9, workaround = "LeaderCommit")
    void heartbeatCommitsTheFirstEntryOfAFormerLeader() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST);
        Peer c = b.peer("c", 2);

        // c has committed another entry at index 0, and has no previous entry to name.
        awaitResult(b.send(c.request(null).setLeaderCommit(0)));

        assertThat(b.log().getLastCommittedIndex()).isZero();
        assertThat(awaitResult(c.startAppend(null, configuration(2, 0, "abc"))).getResult())
                .isEqualTo(AppendResult.INCONSISTENCY);
        assertThat(b.log().get(0)).isEqualTo(FIRST);
    }

    @Test
    @RatisDefect(
            item = 13,
            workaround = "the check of the flush index in ReplyGuard, if all tests of items 13 and 37 fail")
    void resentEntryIsAcknowledgedBeforeItIsWritten() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        b.logWriter().pauseFsyncs();
        CompletableFuture<AppendEntriesReplyProto> original = a.startAppend(FIRST, OLD_1);

        a.replicate(FIRST, OLD_1);

        assertThat(original).isNotDone();
        assertThat(b.log().getFlushIndex()).isZero();
        assertThat(b.hasWritten("old 1")).isFalse();
    }

    @Test
    @RatisDefect(
            item = 13,
            workaround = "the check of the flush index in ReplyGuard, if all tests of items 13 and 37 fail")
    void entryAfterATruncationIsAcknowledgedBeforeItIsWritten() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, OLD_1, OLD_2);
        Peer c = b.peer("c", 2);

        // Two requests queue up behind the truncation, so the writer plans one fsync for both.
        b.logWriter().pauseTruncations();
        b.logWriter().pauseFsyncs();
        CompletableFuture<AppendEntriesReplyProto> first = c.startAppend(FIRST, NEW_1);
        CompletableFuture<AppendEntriesReplyProto> second = c.startAppend(NEW_1, entry(2, 2, "new 2"));
        b.logWriter().resumeTruncations();

        assertThat(awaitResult(first).getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(second).isNotDone();
        assertThat(b.log().getFlushIndex()).isZero();
        assertThat(b.hasWritten("new 1")).isFalse();
    }

    @Test
    @RatisDefect(
            item = 34,
            workaround = "the detection of a shrunken log from the requests of a leader in InterceptedGroup")
    void leaderCountsAFollowerThatHasReportedTheLossOfItsLog() throws Exception {
        ScriptedMember b = members.create("abcde");
        Peer a = b.peer("a", 1);
        a.replicate(null, configuration(1, 0, "abcde"));
        b.succeed(a, "a", "c");
        CompletableFuture<RaftClientReply> write = b.write("on two of five");
        long index = b.log().getLastEntryTermIndex().getIndex();
        b.acknowledge("a", index);

        // The second request shows that the leader has handled the first rejection.
        b.transport().nextHeartbeat("a").rejectWithEmptyLog();
        b.transport().nextHeartbeat("a").rejectWithEmptyLog();
        assertThat(write).isNotDone();
        b.acknowledge("c", index);

        assertThat(awaitResult(write).isSuccess()).isTrue();
    }

    @Test
    @RatisDefect(item = 35, workaround = "the cap on the commit index of a heartbeat reply in ReplyGuard")
    void heartbeatReplyReportsACommitIndexAheadOfTheDisk() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        b.logWriter().pauseFsyncs();
        CompletableFuture<AppendEntriesReplyProto> append = a.startAppend(FIRST, OLD_1);

        AppendEntriesReplyProto reply = a.commit(OLD_1);

        assertThat(reply.getFollowerCommit()).isEqualTo(1);
        assertThat(append).isNotDone();
        assertThat(b.log().getFlushIndex()).isZero();
    }

    @Test
    @RatisDefect(item = 37, workaround = "TruncatedLog, if item 45 is fixed too")
    void flushIndexCoversEntriesThatWaitBehindATruncation() throws Exception {
        ScriptedMember b = members.create("abc");

        replaceEntriesWhileTheDiskStalls(b);

        assertThat(b.log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(NEW_1));
        assertThat(b.log().getFlushIndex()).isGreaterThanOrEqualTo(NEW_1.getIndex());
        assertThat(b.hasWritten("old 1")).isTrue();
        assertThat(b.hasWritten("new 1")).isFalse();
    }

    @Test
    @RatisDefect(item = 45, workaround = "the wait for a pending truncation in LeaderStartCheck")
    void newLeaderAcknowledgesAWriteThatOnlyOneFollowerHasWritten() throws Exception {
        ScriptedMember b = members.create("abc");
        replaceEntriesWhileTheDiskStalls(b);
        b.succeed(b.peer("c", 2), "c");

        CompletableFuture<RaftClientReply> write = b.write("on one disk");
        b.acknowledge("c", b.log().getLastEntryTermIndex().getIndex());

        assertThat(awaitResult(write).isSuccess()).isTrue();
        assertThat(b.hasWritten("on one disk")).isFalse();
    }

    /**
     * Entries 1 to 3 of term 1 are on disk. The leader of term 2 replaces them while the writer is busy with entry 4.
     */
    private static void replaceEntriesWhileTheDiskStalls(ScriptedMember b) throws IOException {
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST, OLD_1, OLD_2, OLD_3);
        b.logWriter().pauseFsyncs();
        assertThat(a.startAppend(OLD_3, entry(1, 4, "old 4"))).isNotDone();
        assertThat(b.peer("c", 2).startAppend(FIRST, NEW_1)).isNotDone();
    }

    @Test
    @RatisDefect(item = 64, workaround = "the refusal in CommittedLogGuard, but not its report of lost writes")
    void restartedFollowerLetsALeaderReplaceACommittedEntry() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST, OLD_1);
        a.commit(OLD_1);
        Await.until("the entry is applied", () -> b.division().getInfo().getLastAppliedIndex() == 1);
        ScriptedMember restarted = members.open(members.copyFiles(b));

        restarted.peer("c", 2).replicate(FIRST, NEW_1);

        assertThat(restarted.log().get(1)).isEqualTo(NEW_1);
        // Without the restart, the follower refuses.
        assertThat(awaitResult(b.peer("c", 2).startAppend(FIRST, NEW_1)).getResult())
                .isEqualTo(AppendResult.INCONSISTENCY);
    }
}
