package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.wire.Opcode;
import io.ringkv.manager.log.SnapshotCodec;
import io.ringkv.manager.main.ManagerConfig;
import io.ringkv.manager.main.ManagerFormatCheck;
import io.ringkv.manager.main.ManagerProcess;
import io.ringkv.manager.proto.ManagerEntry;
import io.ringkv.manager.proto.ManagerSnapshot;
import io.ringkv.process.config.ConfigLoader;
import io.ringkv.server.agent.ShardMapFile;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerFormatCheck;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.server.main.ServerSettings;
import io.ringkv.shardlog.EntryEncoder;
import io.ringkv.shardlog.EntryHeader;
import io.ringkv.store.storage.buffer.WriteBuffer;
import io.ringkv.store.storage.snapshot.SnapshotContents;
import io.ringkv.store.storage.snapshot.SnapshotWriter;
import io.ringkv.store.storage.table.StoredState;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Uses the data of the first release to test both directions: level 1 is unchanged, and a newer file is left alone. */
final class FileFormatsTest {
    private static final int NEWER = FeatureLevel.HIGHEST + 1;

    @TempDir
    private Path root;

    /** Rewrites a file as a newer release would have written it. */
    @FunctionalInterface
    private interface Edit {
        byte[] apply(byte[] bytes) throws IOException;
    }

    @BeforeEach
    void unzip() throws IOException {
        Release.first().unzip("stopped", root, true);
    }

    static Stream<Arguments> newerFiles() {
        return Stream.of(
                newer("s2", "identity", "the format is " + NEWER, FileFormatsTest::newerIdentity),
                newer("s2", "ledger", "format 2", bytes -> sealed(with(bytes, 5, 2), 0, bytes.length)),
                newer("s2", "shard-map", "format 2", bytes -> with(bytes, 11, 2)),
                newer("s2", "promises", "format 2", bytes -> sealed(with(bytes, 15, 2), 8, 60)),
                newer("s2", "snapshot.", "snapshot format 2", bytes -> sealed(with(bytes, 11, 2), 0, 128)),
                newer("s2", "snapshot.", "level " + NEWER, bytes -> sealed(with(bytes, 75, NEWER), 0, 128)),
                newer("s2", "snapshot.", "flags 0x1", bytes -> sealed(with(bytes, 79, 1), 0, 128)),
                newer("s2", "log_inprogress", "level " + NEWER, bytes -> withEntry(bytes, shardEntry(NEWER))),
                newer("s2", "log_inprogress", "format 2", bytes -> withEntry(bytes, with(shardEntry(1), 5, 2))),
                newer("m1", "identity", "the format is " + NEWER, FileFormatsTest::newerIdentity),
                newer("m1", "promises", "format 2", bytes -> sealed(with(bytes, 15, 2), 8, 60)),
                newer("m1", "snapshot.", "format 2", bytes -> sealed(with(bytes, 11, 2), 0, bytes.length)),
                newer("m1", "snapshot.", "level " + NEWER, FileFormatsTest::newerManagerState),
                newer("m1", "log_inprogress", "level " + NEWER, bytes -> withEntry(bytes, managerEntry(NEWER))),
                newer("m1", "log_inprogress", "no command", bytes -> withEntry(bytes, managerEntry(1))));
    }

    private static Arguments newer(String process, String file, String reason, Edit edit) {
        return arguments(process, file, reason, edit);
    }

    @ParameterizedTest(name = "{0}: {1} with {2}")
    @MethodSource("newerFiles")
    void aNewerFileStopsTheStartAndNothingIsTouched(String process, String name, String reason, Edit edit)
            throws IOException {
        Path directory = root.resolve(process);
        Path file = files(directory, name).get(0);
        Files.write(file, edit.apply(Files.readAllBytes(file)));
        Map<Path, String> before = describe(directory);

        assertThatThrownBy(() -> start(directory).close())
                .isInstanceOf(RingKvException.class)
                .hasMessageContainingAll("DATA_DIRECTORY_UNREADABLE", "newer release", reason);

        assertThat(describe(directory)).isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({
        "s2, ledger, 5",
        "s2, shard-map, 9",
        "s2, clean, 7",
        "s2, promises, 15",
        "s2, snapshot., 11",
        "s2, snapshot., 75",
        "m1, snapshot., 11"
    })
    void aDamagedVersionFieldIsNotTakenForANewerFormat(String process, String name, int offset) throws IOException {
        Path directory = root.resolve(process);
        Path file = files(directory, name).get(0);
        Files.write(file, with(Files.readAllBytes(file), offset, NEWER));

        assertThatCode(() -> {
                    ServerFormatCheck.run(directory);
                    ManagerFormatCheck.run(directory);
                })
                .doesNotThrowAnyException();
    }

    /** A snapshot holds the shard's meta and sessions, so this also fails for a new layout of those at level 1. */
    @Test
    void level1IsWrittenByteForByteAsByTheFirstRelease() throws Exception {
        for (Path file : files(root.resolve("s2"), "snapshot.")) {
            WriteBuffer records = new WriteBuffer(bytes -> true);
            SnapshotContents contents =
                    new StoredState(file, records::put).checkpoint().contents();
            new SnapshotWriter(contents, () -> false).write(records.cursor(new byte[0]), root.resolve("again"));
            assertThat(root.resolve("again")).hasSameBinaryContentAs(file);
        }
        for (Path file : files(root.resolve("m1"), "snapshot.")) {
            assertThat(file).hasBinaryContent(SnapshotCodec.encode(SnapshotCodec.decode(Files.readAllBytes(file))));
        }
        Path copy = root.resolve("copy");
        new ShardMapFile(copy)
                .write(new ShardMapFile(root.resolve("s2/shard-map")).read().orElseThrow());
        assertThat(copy).hasSameBinaryContentAs(root.resolve("s2/shard-map"));
    }

    private static AutoCloseable start(Path directory) {
        if (directory.endsWith("m1")) {
            return ManagerProcess.start(ManagerConfig.local(directory));
        }
        Map<String, String> flags = Map.of("data", directory.toString(), "base-port", "0", "join", "127.0.0.1:1");
        return ServerProcess.start(ServerConfig.of(
                new ConfigLoader(ServerSettings.all()).flags(flags).load()));
    }

    private static List<Path> files(Path directory, String prefix) throws IOException {
        try (Stream<Path> all = Files.walk(directory)) {
            List<Path> files = all.filter(
                            file -> String.valueOf(file.getFileName()).startsWith(prefix))
                    .sorted()
                    .toList();
            assertThat(files).as("%s in %s", prefix, directory).isNotEmpty();
            return files;
        }
    }

    /** The modification time and checksum of everything in a directory. */
    static Map<Path, String> describe(Path directory) throws IOException {
        Map<Path, String> described = new TreeMap<>();
        for (Path file : files(directory, "")) {
            byte[] bytes = Files.isDirectory(file) ? new byte[0] : Files.readAllBytes(file);
            described.put(file, Files.getLastModifiedTime(file) + " " + crc(bytes, 0, bytes.length));
        }
        return described;
    }

    private static byte[] with(byte[] bytes, int offset, int value) {
        bytes[offset] = (byte) value;
        return bytes;
    }

    /** Ends a range with the checksum of its other bytes. */
    private static byte[] sealed(byte[] bytes, int from, int to) {
        ByteBuffer.wrap(bytes).putInt(to - Integer.BYTES, crc(bytes, from, to - Integer.BYTES));
        return bytes;
    }

    private static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }

    private static byte[] newerIdentity(byte[] bytes) {
        String text = new String(bytes, UTF_8).replace("format: 1", "format: " + NEWER);
        String body = text.substring(0, text.indexOf("checksum: "));
        return (body + "checksum: %08x\n".formatted(crc(body.getBytes(UTF_8), 0, body.length()))).getBytes(UTF_8);
    }

    private static byte[] newerManagerState(byte[] bytes) throws IOException {
        byte[] body = ManagerSnapshot.parseFrom(ByteBuffer.wrap(bytes, 16, bytes.length - 20)).toBuilder()
                .setLevel(NEWER)
                .build()
                .toByteArray();
        System.arraycopy(body, 0, bytes, 16, body.length);
        return sealed(bytes, 0, bytes.length);
    }

    private static byte[] shardEntry(int level) {
        EntryEncoder encoder = new EntryEncoder();
        encoder.add(Opcode.SET_LEVEL, new byte[0]);
        return encoder.finish(new EntryHeader(level, 1, 1, 1, 0, 0, 1));
    }

    private static byte[] managerEntry(int level) {
        return ManagerEntry.newBuilder()
                .setFormat(1)
                .setLevel(level)
                .setProposer(1)
                .build()
                .toByteArray();
    }

    /** A Ratis log file whose only entry holds the proposal, at the position of the given file's first entry. */
    private static byte[] withEntry(byte[] segment, byte[] proposal) throws IOException {
        int header = "RaftLog1".length();
        LogEntryProto first =
                LogEntryProto.parseDelimitedFrom(new ByteArrayInputStream(segment, header, segment.length));
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(segment, 0, header);
        first.toBuilder()
                .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(proposal)))
                .build()
                .writeDelimitedTo(out);
        out.write(new byte[Integer.BYTES]);
        return sealed(out.toByteArray(), header, out.size());
    }
}
