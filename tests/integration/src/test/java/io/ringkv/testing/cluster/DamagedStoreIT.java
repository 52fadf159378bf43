package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ReplicaReport;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Stores are damaged on disk. No client is given anything wrong, and only the keys that no replica can read are lost. */
final class DamagedStoreIT {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int KEYS = 3_000;

    @TempDir
    private Path directory;

    /** What is damaged in a table that the snapshots share must come from another replica. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void servesNothingDamagedAndRepairsItself(boolean isShared) throws IOException {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("snapshot.copy-max", "0B")
                .withDirectory(directory);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            RingKvClient client = cluster.client();
            IntStream.range(0, KEYS)
                    .mapToObj(i -> client.put(key(i), value(i), LongTimeouts.WRITE))
                    .toList()
                    .forEach(CompletableFuture::join);
            if (isShared) {
                ByteArrayOutputStream said = new ByteArrayOutputStream();
                assertThat(CommandCall.run(said, said, Map.of(), "compact", "--endpoints", cluster.endpoints()))
                        .isZero();
            }
            // A clean stop moves the records from the write buffer to the store.
            for (String server : List.copyOf(cluster.runningServers())) {
                cluster.stop(server);
                cluster.restart(server);
            }
            EmbeddedCluster.await(WAIT, () -> leader(cluster).isPresent(), () -> "a leader");
            String leader = leader(cluster).orElseThrow();

            damage(directory.resolve(leader), new Random(7));

            List<CompletableFuture<GetResult>> read = IntStream.range(0, KEYS)
                    .mapToObj(i -> client.get(key(i), LongTimeouts.READ))
                    .toList();
            for (int i = 0; i < KEYS; i++) {
                assertThat(read.get(i).join().value()).as("key %d", i).contains(value(i));
            }
            client.put(key(KEYS), value(KEYS), LongTimeouts.WRITE).join();
            EmbeddedCluster.await(
                    WAIT,
                    () -> {
                        List<ReplicaReport> replicas = cluster.runningServers().stream()
                                .flatMap(server -> cluster.server(server).replicas().reports().stream())
                                .toList();
                        return replicas.size() == 3
                                && replicas.stream()
                                                .map(ReplicaReport::getStateDigest)
                                                .distinct()
                                                .count()
                                        == 1
                                && replicas.stream()
                                        .allMatch(each -> each.getFailure().isEmpty());
                    },
                    () -> "three equal replicas");
            assertThat(directory.resolve(leader).resolve("quarantine").toFile().list())
                    .isEmpty();
        }
    }

    @Test
    void oneDamagedByteOnEachReplicaLosesNothing() throws IOException {
        try (EmbeddedCluster cluster = startWithLinkedSnapshots(3)) {
            stopAndDamage(cluster, Map.of("s1", 500, "s2", 1_500, "s3", 2_500));
            List.of("s1", "s2", "s3").forEach(cluster::restart);

            assertThat(missingKeys(cluster)).isEmpty();
            cluster.client().put(key(KEYS), value(KEYS), LongTimeouts.WRITE).join();
        }
    }

    @Test
    void dumpAndRecoveryGiveAllButTheDamagedRangeOfTheOnlyReplica() throws IOException {
        try (EmbeddedCluster cluster = startWithLinkedSnapshots(1)) {
            stopAndDamage(cluster, Map.of("s1", 1_500));
            Path dump = directory.resolve("dump.jsonl");
            assertThat(run(8, "debug", "dump", "--data", directory.resolve("s1").toString(), dump.toString()))
                    .containsPattern("the keys above \"key 14..\" up to \"key 15..\" may be missing");
            assertThat(Files.readAllLines(dump)).hasSizeBetween(KEYS - 25, KEYS - 1);

            cluster.restart("s1");
            CompletableFuture<GetResult> unanswered = cluster.client().get(key(1_500), LongTimeouts.READ);
            EmbeddedCluster.await(
                    WAIT,
                    () -> run(0, "recover", "plan", "--endpoints", cluster.endpoints())
                            .contains("damaged ranges of s1"),
                    () -> "a plan that names the damage");
            unanswered.cancel(false);
            run(0, "recover", "apply", "1", "--accept-loss", "--endpoints", cluster.endpoints());

            assertThat(missingKeys(cluster)).contains(1_500).hasSizeLessThan(25);
            EmbeddedCluster.await(
                    WAIT,
                    () -> cluster.client().blocking().status().toString().contains("gave up the damaged keys above"),
                    () -> "a report of the loss");
        }
    }

    /** The log no longer has the keys, and the snapshot shares its tables with the store. */
    private EmbeddedCluster startWithLinkedSnapshots(int servers) {
        EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(servers)
                .withReplicationFactor(servers)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("snapshot.copy-max", "0B")
                .withDirectory(directory));
        IntStream.range(0, KEYS)
                .mapToObj(i -> cluster.client().put(key(i), value(i), LongTimeouts.WRITE))
                .toList()
                .forEach(CompletableFuture::join);
        run(0, "compact", "--endpoints", cluster.endpoints());
        return cluster;
    }

    /** Changes one byte in the value of a key on each server, in its tables and its snapshots. */
    private void stopAndDamage(EmbeddedCluster cluster, Map<String, Integer> keys) throws IOException {
        keys.keySet().forEach(cluster::stop);
        for (Map.Entry<String, Integer> each : keys.entrySet()) {
            String value = value(each.getValue()).toUtf8();
            try (Stream<Path> files = Files.walk(directory.resolve(each.getKey()))) {
                for (Path file : files.filter(path -> path.toString().matches(".*/(store-\\d+|snapshot\\.[^/]*)"))
                        .toList()) {
                    byte[] bytes = Files.readAllBytes(file);
                    int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(value);
                    if (at >= 0) {
                        bytes[at] ^= 1;
                        Files.write(file, bytes);
                    }
                }
            }
        }
    }

    private static List<Integer> missingKeys(EmbeddedCluster cluster) {
        List<CompletableFuture<GetResult>> read = IntStream.range(0, KEYS)
                .mapToObj(i -> cluster.client().get(key(i), LongTimeouts.READ))
                .toList();
        return IntStream.range(0, KEYS)
                .filter(i -> !read.get(i).join().value().equals(Optional.of(value(i))))
                .boxed()
                .toList();
    }

    private static String run(int exitCode, String... command) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        assertThat(CommandCall.run(said, said, Map.of(), command))
                .as("%s", said)
                .isEqualTo(exitCode);
        return said.toString(StandardCharsets.UTF_8);
    }

    private static Optional<String> leader(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .filter(server ->
                        cluster.server(server).replicas().reports().stream().anyMatch(ReplicaReport::getLeaderReady))
                .findFirst();
    }

    /** Many bytes of the file, all over what is in use of it. */
    private static void damage(Path server, Random random) throws IOException {
        for (Path table : tablesOf(server)) {
            damageTable(table, random);
        }
    }

    private static List<Path> tablesOf(Path server) throws IOException {
        try (Stream<Path> files = Files.walk(server.resolve("store"))) {
            return files.filter(file -> String.valueOf(file.getFileName()).startsWith("store-"))
                    .toList();
        }
    }

    private static void damageTable(Path table, Random random) throws IOException {
        try (FileChannel channel = FileChannel.open(table, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            for (int i = 0; i < 500; i++) {
                ByteBuffer one = ByteBuffer.allocate(1);
                long at = (1L << 20) + random.nextInt(1 << 20);
                if (channel.read(one, at) == 1) {
                    channel.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ (1 << random.nextInt(8)))}), at);
                }
            }
        }
    }

    private static Bytes key(int number) {
        return Bytes.utf8("key " + number);
    }

    private static Bytes value(int number) {
        return Bytes.utf8("value " + number * 7L + " ".repeat(100));
    }
}
