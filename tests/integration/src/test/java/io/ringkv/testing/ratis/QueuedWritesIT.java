package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.awaitResult;
import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.ringkv.raft.workaround.LogWriterQueue;
import io.ringkv.raft.workaround.RatisInternals;
import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What becomes of the entries in the log writer's queue when a snapshot replaces the log. */
class QueuedWritesIT {
    private static final long SNAPSHOT_INDEX = 10;

    @Test
    @RatisDefect(item = 76, workaround = "LogWriterQueue")
    void appendThatIsQueuedWhenASnapshotIsInstalledIsNeverAnswered(@TempDir Path directory) throws Exception {
        try (ScriptedMembers members = new ScriptedMembers(directory)) {
            ScriptedMember b = members.create("abc");
            CompletableFuture<AppendEntriesReplyProto> queued = queueAnAppend(b);

            installSnapshot(b);
            b.logWriter().resumeFsyncs();
            LogWriterQueue.drain(b.log(), 60_000);

            assertThat(b.log().getFlushIndex()).isEqualTo(SNAPSHOT_INDEX);
            assertThat(queued).isNotDone();
        }
    }

    @Test
    void drainingFailsWhileTheDiskHangsAndOtherwiseLeavesNoAppendUnanswered(@TempDir Path directory) throws Exception {
        try (ScriptedMembers members = new ScriptedMembers(directory)) {
            ScriptedMember b = members.create("abc");
            CompletableFuture<AppendEntriesReplyProto> queued = queueAnAppend(b);
            assertThatIOException().isThrownBy(() -> LogWriterQueue.drain(b.log(), 10));

            b.logWriter().resumeFsyncs();
            LogWriterQueue.drain(b.log(), 60_000);
            assertThat(b.log().getFlushIndex()).isEqualTo(2);
            installSnapshot(b);

            assertThat(awaitResult(queued).getResult()).isEqualTo(AppendResult.SUCCESS);
        }
    }

    /** Does what Ratis does after the last chunk of a snapshot. */
    private static void installSnapshot(ScriptedMember member) throws ReflectiveOperationException {
        TermIndex end = TermIndex.valueOf(1, SNAPSHOT_INDEX);
        member.logWriter().receiveSnapshot(end);
        RatisInternals.method(RatisInternals.STATE.getType(), "reloadStateMachine", TermIndex.class)
                .invoke(RatisInternals.STATE.get(member.division()), end);
    }

    /** Stops the log writer at the fsync of entry 1, and returns the reply to entry 2. */
    private static CompletableFuture<AppendEntriesReplyProto> queueAnAppend(ScriptedMember member) throws IOException {
        Peer a = member.peer("a", 1);
        LogEntryProto first = configuration(1, 0, "abc");
        LogEntryProto slow = entry(1, 1, "slow");
        a.replicate(null, first);
        member.logWriter().pauseFsyncs();
        assertThat(a.startAppend(first, slow)).isNotDone();
        member.logWriter().awaitPausedFsync();
        return a.startAppend(slow, entry(1, 2, "queued"));
    }
}
