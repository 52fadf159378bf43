package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.raft.storage.ReadOnlyGroup;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code debug dump} on the directory of a killed server, with an earlier copy of its replicas in the quarantine. */
final class DebugDumpIT {
    /** Enough for a snapshot of both shards. */
    private static final int KEYS = 300;

    private static final String LAST_VALUE = "the value of the last write";

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    static Path directory;

    private static String exported = "";
    private static CommandOutput whileRunning = new CommandOutput(0, "", "");

    @BeforeAll
    static void writeAndKill() throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withDirectory(directory)
                .withServerSetting("snapshot.entries", "100");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            BlockingRingKvClient client = cluster.client().blocking();
            IntStream.range(0, KEYS).forEach(i -> put(client, "key/" + i, "value " + i));
            client.put(Bytes.wrap(new byte[] {-1, 0}), Bytes.wrap(new byte[] {-2, '\n'}), LongTimeouts.WRITE);
            EmbeddedCluster.await(
                    Duration.ofSeconds(60),
                    () -> !files(data().resolve("raft"), "snapshot.").isEmpty(),
                    () -> "a snapshot");
            cluster.stop("s1");
            copy(data(), directory.resolve("stopped"));
            try (Stream<Path> groups = Files.list(data().resolve("raft"))) {
                groups.forEach(group -> copy(group, data().resolve("quarantine/" + group.getFileName() + ".2")));
            }
            cluster.restart("s1");
            client.delete(Bytes.utf8("key/7"), LongTimeouts.WRITE);
            put(client, "key/8", "changed");
            put(client, "last", LAST_VALUE);
            exported = CommandOutput.of("export", "--endpoints", cluster.endpoints())
                    .exitsWith(0)
                    .out();
            whileRunning = dump(data());
            cluster.kill("s1");
        }
    }

    @Test
    void printsWhatExportPrintsAndChangesNothing(@TempDir Path temporary) throws IOException {
        Map<Path, String> before = fingerprint(data());

        assertThat(dump(data(), "--replica", "raft", "--temp-dir", temporary)
                        .exitsWith(0)
                        .out())
                .isEqualTo(exported);
        assertThat(exported.lines()).hasSize(KEYS + 1);
        assertThat(fingerprint(data())).isEqualTo(before);
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void addsWhatOnlyQuarantinedReplicasHoldAndPutsTheLiveValueLast() {
        CommandOutput all = dump(data(), "--format", "tsv").exitsWith(0);

        assertThat(all.out().lines())
                .hasSize(KEYS + 3)
                .contains("key/7\tvalue 7")
                .containsSequence("key/8\tvalue 8", "key/8\tchanged");
        assertThat(all.err()).contains("disagree about 1 keys");
    }

    @Test
    void selectsByShardAndPrefix() {
        List<String> parts = Stream.of(1, 2)
                .flatMap(shard -> dump(data(), "--replica", "raft", "--shard", shard, "--prefix", "key/1")
                        .exitsWith(0)
                        .out()
                        .lines())
                .toList();

        assertThat(parts)
                .containsExactlyInAnyOrderElementsOf(exported.lines()
                        .filter(line -> line.contains("\"key/1"))
                        .toList());
        dump(data(), "--shard", 3).exitsWith(3);
    }

    @Test
    void readsADamagedLogUpToTheDamageAndSaysSo(@TempDir Path copy) throws IOException {
        copy(data().resolve("raft"), copy.resolve("raft"));
        for (Path segment : files(copy, "log_")) {
            String bytes = Files.readString(segment, StandardCharsets.ISO_8859_1);
            Files.writeString(
                    segment, bytes.replace(LAST_VALUE, LAST_VALUE.replace('a', 'b')), StandardCharsets.ISO_8859_1);
        }

        CommandOutput damaged = dump(copy).exitsWith(8);

        assertThat(damaged.err()).contains("is incomplete");
        assertThat(damaged.out().lines())
                .containsExactlyElementsOf(exported.lines()
                        .filter(line -> !line.contains(LAST_VALUE))
                        .toList());
    }

    @Test
    void replacesADamagedSnapshotWithTheOneBeforeAndTheLog(@TempDir Path copy) throws IOException {
        copy(data().resolve("raft"), copy.resolve("raft"));
        Path group = Objects.requireNonNull(files(copy, "snapshot.").get(0).getParent())
                .resolve("..");
        Path newest = new ReadOnlyGroup(group).snapshots().get(0).file();
        byte[] bytes = Files.readAllBytes(newest);
        bytes[bytes.length / 2] ^= 1;
        Files.write(newest, bytes);

        assertThat(dump(copy).exitsWith(0).out()).isEqualTo(exported);
    }

    @Test
    void refusesARunningServerAnotherDirectoryAndWritingIntoTheDirectory() {
        assertThat(whileRunning.err()).contains("DATA_DIRECTORY_LOCKED");
        assertThat(dump(directory.resolve("m1")).exitsWith(78).err()).contains("belongs to a manager");
        assertThat(dump(directory.resolve("missing")).exitsWith(78).err()).contains("does not exist");
        dump(data(), data().resolve("keys.jsonl")).exitsWith(2);
        dump(data(), "--temp-dir", data()).exitsWith(2);
    }

    @Test
    void debugStoreListsTheTablesAndNamesOneThatIsMissing() throws IOException {
        Path copy = directory.resolve("stopped");
        assertThat(CommandOutput.of("debug", "store", copy, "--shard", 2)
                        .exitsWith(0)
                        .out())
                .contains("Shard 2 at log entry", "store-", "key/")
                .doesNotContain("Shard 1");

        for (Path table : files(copy, "store-")) {
            Files.delete(table);
        }

        assertThat(CommandOutput.of("debug", "store", copy).exitsWith(8).out()).contains("(unreadable)");
        CommandOutput.of("debug", "store", directory.resolve("m1")).exitsWith(78);
    }

    private static Path data() {
        return directory.resolve("s1");
    }

    private static CommandOutput dump(Path data, Object... words) {
        return CommandOutput.of(Stream.concat(Stream.of("debug", "dump", "--data", data), Stream.of(words))
                .toArray());
    }

    private static void put(BlockingRingKvClient client, String key, String value) {
        client.put(Bytes.utf8(key), Bytes.utf8(value), LongTimeouts.WRITE);
    }

    /** Tolerates files that a running server renames meanwhile. */
    private static List<Path> files(Path path, String prefix) {
        File[] children = path.toFile().listFiles();
        if (children == null) {
            return String.valueOf(path.getFileName()).startsWith(prefix) ? List.of(path) : List.of();
        }
        return Stream.of(children)
                .flatMap(child -> files(child.toPath(), prefix).stream())
                .toList();
    }

    private static void copy(Path from, Path to) {
        try {
            for (Path file : files(from, "")) {
                Path target = to.resolve(from.relativize(file));
                Files.createDirectories(Objects.requireNonNull(target.getParent()));
                Files.copy(file, target);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<Path, String> fingerprint(Path root) throws IOException {
        Map<Path, String> found = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.toList()) {
                int contents = Files.isDirectory(path) ? 0 : Arrays.hashCode(Files.readAllBytes(path));
                found.put(path, Files.getLastModifiedTime(path) + " " + contents);
            }
        }
        return found;
    }
}
