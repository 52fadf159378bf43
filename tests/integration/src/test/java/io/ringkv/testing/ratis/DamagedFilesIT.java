package io.ringkv.testing.ratis;

import static io.ringkv.testing.ratis.ScriptedMember.configuration;
import static io.ringkv.testing.ratis.ScriptedMember.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.common.Await;
import io.ringkv.testing.ratis.ScriptedMember.Peer;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.ChecksumException;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bare Ratis 3.3.1 trusts damaged files, or cannot continue from what a crash or a full disk leaves. */
class DamagedFilesIT {
    private static final int PAGE_BYTES = 4096;
    private static final LogEntryProto FIRST = configuration(1, 0, "abc");
    private static final LogEntryProto WRITE = entry(1, 1, "write");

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
    @RatisDefect(item = 33, workaround = "the comparison of raft-meta with AckState")
    void flippedBitInTheTermAllowsASecondVote() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST);
        assertThat(b.peer("a", 3).getsVote(FIRST)).isTrue();
        assertThat(b.peer("c", 3).getsVote(FIRST)).isFalse();
        Path files = members.copyFiles(b);

        replace(files.resolve("raft-meta"), "term=3", "term=2");

        assertThat(members.open(files).peer("c", 3).getsVote(FIRST)).isTrue();
    }

    @Test
    @RatisDefect(item = 33, workaround = "ConfigurationCopy")
    void flippedBitInTheConfigurationMakesAnotherServerAVoter() throws Exception {
        ScriptedMember b = members.create("abc");
        Peer a = b.peer("a", 1);
        a.replicate(null, FIRST);
        a.commit(FIRST);
        Await.until("the configuration is applied", () -> b.division().getInfo().getLastAppliedIndex() == 0);
        Path files = members.copyFiles(b);
        // A snapshot has replaced the log.
        Files.delete(files.resolve("log_inprogress_0"));

        // An id follows its field tag and its length.
        replace(files.resolve("raft-meta.conf"), "\n\1c", "\n\1g");

        assertThat(members.open(files, TermIndex.valueOf(FIRST)).voters()).isEqualTo("abg");
    }

    private static void replace(Path file, String original, String damaged) throws IOException {
        String content = Files.readString(file, StandardCharsets.ISO_8859_1);
        assertThat(content).containsOnlyOnce(original);
        Files.writeString(file, content.replace(original, damaged), StandardCharsets.ISO_8859_1);
    }

    @Test
    @RatisDefect(item = 38, workaround = "TornTail")
    void tornWriteOfTheLastEntryKeepsTheLogFromOpening() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, entry(1, 1, "x".repeat(2 * PAGE_BYTES)));
        Path files = members.copyFiles(b);

        // Only the first page of the write has reached the disk. The others still hold the preallocated zeros.
        Path segment = files.resolve("log_inprogress_0");
        byte[] bytes = Files.readAllBytes(segment);
        Arrays.fill(bytes, PAGE_BYTES, bytes.length, (byte) 0);
        Files.write(segment, bytes);

        assertThatThrownBy(() -> openLog(files, RaftLog.INVALID_LOG_INDEX)).isInstanceOf(ChecksumException.class);
    }

    @Test
    @RatisDefect(item = 39, workaround = "LostTermAndVote")
    void failedWriteOfTheNextTermLeavesAnEmptyFile() throws Exception {
        ScriptedMember b = members.create("abc");
        assertThat(b.peer("a", 1).getsVote(FIRST)).isTrue();
        Path file = members.copyFiles(b).resolve("raft-meta");
        assertThat(file).content().contains("term=1");

        // With a file size limit of 0, a process can create, fsync and rename files but not write, as on a full disk.
        Process process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "ulimit -f 0 && exec \"$@\"",
                        "sh",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:-UsePerfData",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        NextTerm.class.getName(),
                        file.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(process.waitFor()).as(output).isEqualTo(1);
        assertThat(output).contains("java.io.IOException");
        assertThat(file).isEmptyFile();
    }

    /** Has Ratis write term 2 to the given {@code raft-meta}. Opening the whole storage would fail at its lock file. */
    static final class NextTerm {
        private NextTerm() {}

        public static void main(String[] arguments) throws ReflectiveOperationException {
            Method write = Class.forName("org.apache.ratis.server.storage.RaftStorageMetadataFileImpl")
                    .getDeclaredMethod("atomicWrite", RaftStorageMetadata.class, File.class);
            write.setAccessible(true);
            write.invoke(null, RaftStorageMetadata.valueOf(2, RaftPeerId.valueOf("c")), new File(arguments[0]));
        }
    }

    @Test
    @RatisDefect(item = 40, workaround = "the deletion of a log that ends before the snapshot in GroupLog.removeBefore")
    void segmentFromBeforeTheSnapshotBlocksTheNextEntry() throws Exception {
        ScriptedMember b = members.create("abc");
        b.peer("a", 1).replicate(null, FIRST, WRITE);
        LogEntryProto lastOfSnapshot = entry(1, 10, "in the snapshot");
        LogEntryProto next = entry(1, 11, "next");

        ScriptedMember restarted = members.open(members.copyFiles(b), TermIndex.valueOf(lastOfSnapshot));

        assertThatIOException()
                .isThrownBy(() -> restarted.peer("a", 1).replicate(lastOfSnapshot, next))
                .withMessageContaining("gap");
        // Without the segment, the same request succeeds.
        Path files = members.copyFiles(b);
        Files.delete(files.resolve("log_inprogress_0"));
        members.open(files, TermIndex.valueOf(lastOfSnapshot)).peer("a", 1).replicate(lastOfSnapshot, next);
    }

    @Test
    @RatisDefect(item = 40, workaround = "the deletion of the segments before a gap in GroupLog.removeBefore")
    void gapThatTheSnapshotCoversKeepsTheLogFromOpening() throws Exception {
        ScriptedMember b = members.create("abc");
        // Each term starts a segment.
        b.peer("a", 3).replicate(null, FIRST, entry(2, 1, "purged"), entry(3, 2, "kept"));
        Path files = members.copyFiles(b);

        // Of the two deletions of a purge, only the second has reached the disk.
        Files.delete(files.resolve("log_1-1"));

        assertThatIllegalStateException().isThrownBy(() -> openLog(files, 1)).withMessageContaining("gap");
    }

    /** Opens the log without a server, which would leak a thread when that fails (item 42). */
    private static void openLog(Path files, long snapshotIndex) throws IOException {
        try (RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(files.toFile().getParentFile())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .build()) {
            storage.initialize();
            try (RaftLog log = SegmentedRaftLog.newBuilder()
                    .setMemberId(RaftGroupMemberId.valueOf(RaftPeerId.valueOf("b"), RaftGroupId.randomId()))
                    .setStorage(storage)
                    .setSnapshotIndexSupplier(() -> snapshotIndex)
                    .setProperties(ScriptedMembers.properties())
                    .build()) {
                log.open(snapshotIndex, ignored -> {});
            }
        }
    }
}
