package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/**
 * Bare Ratis 3.3.1 relies on files that it has not fsynced. A test cannot cut the power, so it records the fsyncs with
 * the JDK's Flight Recorder.
 */
class MissingFsyncsIT {
    private static final LogEntryProto FIRST = configuration(1, 0, "abc");
    private static final LogEntryProto WRITE = entry(1, 1, "write");

    @TempDir
    private Path scratch;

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
    @RatisDefect(item = 20, workaround = "the raised terms after a host crash in RaftMetaFile and GroupDirectory")
    void voteIsGrantedWithoutAnFsyncOfTheDirectory() throws Throwable {
        ScriptedMember b = members.create("abc");

        List<Path> fsynced =
                fsyncsOf(() -> assertThat(b.peer("a", 2).getsVote(FIRST)).isTrue());

        assertThat(fsynced).contains(b.files().resolve("raft-meta.tmp")).doesNotContain(b.files());
    }

    @Test
    @RatisDefect(item = 36, workaround = "GroupLog.force")
    void reopenedLogCountsAsFsyncedWithoutAnFsync() throws Throwable {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, WRITE);
        // The copy is in the page cache only.
        Path files = members.copyFiles(b);

        List<Path> fsynced = fsyncsOf(
                () -> assertThat(members.open(files).log().getFlushIndex()).isEqualTo(1));

        assertThat(files.resolve("log_inprogress_0")).exists().isNotIn(fsynced);
    }

    @Test
    @RatisDefect(item = 62, workaround = "the fsync of the directory in SegmentSync")
    void entryInANewSegmentIsAcknowledgedWithoutAnFsyncOfTheDirectory() throws Throwable {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        // The heartbeat stores the term, so that a fix of item 20 does not affect this test.
        a.replicate(null);

        List<Path> fsynced = fsyncsOf(() -> a.replicate(null, FIRST));

        assertThat(fsynced).contains(b.files().resolve("log_inprogress_0")).doesNotContain(b.files());
    }

    @Test
    @RatisDefect(item = 62, workaround = "the fsync of a truncated segment in SegmentSync")
    void entryAfterATruncationIsAcknowledgedWithoutAnFsyncOfTheShortenedSegment() throws Throwable {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, WRITE);
        Path shortened = b.files().resolve("log_0-0");

        List<Path> fsynced = fsyncsOf(() -> b.peer("c", 2).replicate(FIRST, entry(2, 1, "replacement")));

        assertThat(shortened).exists();
        assertThat(fsynced)
                .contains(b.files().resolve("log_inprogress_1"))
                .doesNotContain(shortened, b.files().resolve("log_inprogress_0"));
    }

    /** The files and directories that any thread fsyncs during the action. */
    private List<Path> fsyncsOf(Executable action) throws Throwable {
        Path events = scratch.resolve("fsyncs.jfr");
        try (Recording recording = new Recording();
                FileChannel control = FileChannel.open(scratch, StandardOpenOption.READ)) {
            recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
            recording.start();
            action.execute();
            control.force(true);
            recording.stop();
            recording.dump(events);
        }
        List<Path> fsynced = RecordingFile.readAllEvents(events).stream()
                .filter(event -> event.getEventType().getName().equals("jdk.FileForce"))
                .map(event -> Path.of(event.getString("path")))
                .toList();
        assertThat(fsynced).as("the recorder sees the fsync of a directory").contains(scratch);
        return fsynced;
    }
}
