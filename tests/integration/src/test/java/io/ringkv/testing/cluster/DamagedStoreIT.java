package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.client.GetResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.lab.damage.TableSearch;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.ReplicaReport;
import io.ringkv.server.replica.HostedReplica;
import io.ringkv.store.storage.table.RepairKind;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Stores are damaged on disk. No client is given anything wrong, and only the keys that no replica can read are lost.
 */
final class DamagedStoreIT {
    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int KEYS = 3_000;

    /** A compressed block holds up to 8 KB of records. */
    private static final int KEYS_PER_BLOCK_MAX = 100;

    private static final String TABLES = "store-\\d+";
    private static final String SNAPSHOTS = "snapshot\\..*";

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
            // A follower that lags would take its snapshot without the last keys.
            awaitEqualReplicas(cluster);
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
            String leader = awaitLeader(cluster);

            damage(directory.resolve(leader), new Random(7));

            List<CompletableFuture<GetResult>> read = IntStream.range(0, KEYS)
                    .mapToObj(i -> client.get(key(i), LongTimeouts.READ))
                    .toList();
            for (int i = 0; i < KEYS; i++) {
                assertThat(read.get(i).join().value()).as("key %d", i).contains(value(i));
            }
            client.put(key(KEYS), value(KEYS), LongTimeouts.WRITE).join();
            awaitEqualReplicas(cluster);
            // No read has met the damage if the manager has moved the leadership meanwhile.
            Objects.requireNonNull(replicaOf(cluster, leader).machine())
                    .engine()
                    .scrub();
            EmbeddedCluster.await(
                    WAIT, () -> !StoreMetrics.repairs(cluster, leader).isEmpty(), () -> "a repair");
            awaitEqualReplicas(cluster);

            assertThat(directory.resolve(leader).resolve("quarantine").toFile().list())
                    .isEmpty();
            // Without a snapshot, the log has all entries.
            assertRepaired(cluster, leader, isShared ? RepairKind.RANGES : RepairKind.SNAPSHOT);
        }
    }

    @Test
    void damageAtDifferentBusyKeysOfAllReplicasHealsWithoutAFullCopy() throws IOException {
        try (EmbeddedCluster cluster = startWithLinkedSnapshots(EmbeddedClusterOptions.ofNodes(3))) {
            long rounds = 0;
            for (String node : cluster.runningServers()) {
                incrementCounters(cluster, ++rounds);
                run(0, "compact", "--server", node, "--endpoints", cluster.endpoints());
            }
            incrementCounters(cluster, ++rounds);
            awaitOneCommonSnapshot(cluster);
            stopAndDamage(cluster, Map.of("n1", "counter 150", "n2", "counter 450", "n3", "counter 750"));
            List.of("n1", "n2", "n3").forEach(cluster::restart);
            incrementCounters(cluster, ++rounds);
            awaitEqualReplicas(cluster);

            cluster.runningServers().forEach(node -> assertRepaired(cluster, node, RepairKind.RANGES));

            // The others leave its checkpoint behind, and change the damaged key.
            stopAndDamage(cluster, Map.of("n1", "counter 300"));
            incrementCounters(cluster, ++rounds);
            takeCheckpoint(cluster);
            cluster.restart("n1");
            incrementCounters(cluster, ++rounds);
            awaitEqualReplicas(cluster);

            assertRepaired(cluster, "n1", RepairKind.RANGES);
            assertThat(missingKeys(cluster)).isEmpty();
            cluster.runningServers()
                    .forEach(node -> assertThat(directory.resolve(node).resolve("quarantine"))
                            .isEmptyDirectory());

            // Two nodes lose the same key at a checkpoint that the third, which is damaged too, has never reached.
            run(0, "compact", "--endpoints", cluster.endpoints());
            awaitOneCommonSnapshot(cluster);
            stopAndDamage(cluster, Map.of("n1", "counter 200"));
            incrementCounters(cluster, ++rounds);
            takeCheckpoint(cluster);
            stopAndDamage(cluster, Map.of("n2", "counter 600", "n3", "counter 600"));
            List.of("n1", "n2", "n3").forEach(cluster::restart);
            incrementCounters(cluster, ++rounds);
            awaitEqualReplicas(cluster);
            assertRepairedFromPeers(cluster);
        }
    }

    private static void assertRepaired(EmbeddedCluster cluster, String node, RepairKind kind) {
        assertThat(StoreMetrics.repairs(cluster, node))
                .as("the repairs of %s", node)
                .containsExactly(kind);
    }

    /** Which position a replica takes depends on whether its peers have repaired themselves first. */
    private static void assertRepairedFromPeers(EmbeddedCluster cluster) {
        for (String node : cluster.runningServers()) {
            assertThat(StoreMetrics.repairs(cluster, node))
                    .as("the repairs of %s", node)
                    .singleElement()
                    .isIn(RepairKind.RANGES, RepairKind.PEER_POSITION);
        }
    }

    private void awaitOneCommonSnapshot(EmbeddedCluster cluster) {
        awaitEqualNewestSnapshots(cluster);
        EmbeddedCluster.await(
                WAIT,
                () -> cluster.runningServers().stream()
                        .allMatch(node -> snapshotIndexes(node).count() == 1),
                () -> "the deletion of earlier snapshots");
    }

    /** A replica whose checkpoint came late has taken its snapshot alone. Only then is another checkpoint needed. */
    private void awaitEqualNewestSnapshots(EmbeddedCluster cluster) {
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    LongSummaryStatistics newest = newestSnapshots(cluster);
                    boolean areEqual = newest.getMin() == newest.getMax();
                    if (!areEqual) {
                        requestCheckpoint(cluster, newest.getMax() - 1);
                    }
                    return areEqual;
                },
                () -> "snapshots at one position: " + newestSnapshots(cluster));
    }

    private void takeCheckpoint(EmbeddedCluster cluster) {
        long before = newestSnapshots(cluster).getMax();
        long last = cluster.runningServers().stream()
                .mapToLong(
                        node -> Objects.requireNonNull(replicaOf(cluster, node).machine())
                                .checkpointIndex())
                .reduce(before, Math::max);
        EmbeddedCluster.await(
                WAIT,
                () -> {
                    requestCheckpoint(cluster, last);
                    return newestSnapshots(cluster).getMin() > before;
                },
                () -> "a later checkpoint");
    }

    /** Only a serving leader acts on it, and only if it has no checkpoint after the index. */
    private static void requestCheckpoint(EmbeddedCluster cluster, long afterIndex) {
        cluster.runningServers()
                .forEach(node -> replicaOf(cluster, node)
                        .proposeCheckpoint(cluster.server(node).id(), afterIndex));
    }

    private static HostedReplica replicaOf(EmbeddedCluster cluster, String node) {
        return (HostedReplica) cluster.server(node).replicas().replicas().get(0);
    }

    private LongSummaryStatistics newestSnapshots(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .mapToLong(node -> snapshotIndexes(node).max().orElse(-1))
                .summaryStatistics();
    }

    /** With default settings, the snapshots of a small shard are spares. */
    @Test
    void damageInTheStoreAndTheSparesOfAllReplicasOfASmallShardHeals() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(3).withShards(1).withDirectory(directory))) {
            long rounds = 0;
            for (String node : cluster.runningServers()) {
                incrementCounters(cluster, ++rounds);
                run(0, "compact", "--server", node, "--endpoints", cluster.endpoints());
            }
            awaitEqualNewestSnapshots(cluster);
            incrementCounters(cluster, ++rounds);
            stopAndDamage(cluster, Map.of("n1", "counter 150"));
            incrementCounters(cluster, ++rounds);
            // Two stores lose one block, and the third is at another position, so only the spares can supply it.
            stopAndDamage(cluster, Map.of("n2", "counter 450", "n3", "counter 451"));
            List.of("n1", "n2", "n3").forEach(cluster::restart);

            incrementCounters(cluster, ++rounds);
            awaitEqualReplicas(cluster);
            assertRepairedFromPeers(cluster);
        }
    }

    @Test
    void theOnlyReplicaOfASmallShardRepairsItselfFromItsSnapshot() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withDirectory(directory))) {
            incrementCounters(cluster, 1);
            run(0, "compact", "--endpoints", cluster.endpoints());
            incrementCounters(cluster, 2);
            cluster.stop("n1");
            damage(directory.resolve("n1"), "counter 150", List.of(TABLES));
            cluster.restart("n1");
            incrementCounters(cluster, 3);
            assertRepaired(cluster, "n1", RepairKind.SNAPSHOT);
        }
    }

    @Test
    void theOlderSparesHealABlockThatAllStoresAndNewestSparesHaveLost() throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(3).withShards(1).withDirectory(directory))) {
            incrementCounters(cluster, 1);
            run(0, "compact", "--endpoints", cluster.endpoints());
            awaitEqualNewestSnapshots(cluster);
            long older = newestSnapshots(cluster).getMax();
            incrementCounters(cluster, 2);
            takeCheckpoint(cluster);
            long newest = newestSnapshots(cluster).getMax();
            incrementCounters(cluster, 3);
            List<String> nodes = List.copyOf(cluster.runningServers());
            nodes.forEach(cluster::stop);
            for (String node : nodes) {
                damage(directory.resolve(node), "counter 450", List.of(TABLES, "snapshot.*_" + newest + "\\..*"));
                damage(
                        directory.resolve(node),
                        "counter " + (150 + 300 * nodes.indexOf(node)),
                        List.of("snapshot.*_" + older + "\\..*"));
            }
            nodes.forEach(cluster::restart);
            incrementCounters(cluster, 4);
            awaitEqualReplicas(cluster);
            assertRepairedFromPeers(cluster);
        }
    }

    private static void incrementCounters(EmbeddedCluster cluster, long expected) {
        IntStream.range(100, 800)
                .mapToObj(i -> cluster.client().increment(Bytes.utf8("counter " + i), 1, LongTimeouts.WRITE))
                .toList()
                .forEach(sum -> assertThat(sum.join().value()).isEqualTo(expected));
    }

    private LongStream snapshotIndexes(String node) {
        File[] groups = Objects.requireNonNull(
                directory.resolve(node).resolve("raft").toFile().listFiles(File::isDirectory));
        return Arrays.stream(Objects.requireNonNull(new File(groups[0], "sm").list()))
                .filter(name -> name.matches("snapshot\\.\\d+_\\d+"))
                .mapToLong(name -> Long.parseLong(name.substring(name.indexOf('_') + 1)));
    }

    @Test
    void aKeyspaceKeepsWorkingAfterTheLossOfASupersededValue() throws IOException {
        try (EmbeddedCluster cluster = startWithLinkedSnapshots(EmbeddedClusterOptions.ofNodes(1))) {
            run(0, "keyspace", "create", "app", "--endpoints", cluster.endpoints());
            KeyspaceCalls keyspace = new KeyspaceCalls(ShardCalls.of(cluster.client()), "app", WAIT);
            put(keyspace, "config", "superseded" + " ".repeat(4_000));
            put(keyspace, "config", "current" + " ".repeat(4_000));
            run(0, "compact", "--endpoints", cluster.endpoints());
            stopAndDamage(cluster, Map.of("n1", "superseded"));
            cluster.restart("n1");
            cluster.awaitReady(WAIT);
            Objects.requireNonNull(replicaOf(cluster, "n1").machine()).engine().scrub();
            awaitPlan(cluster, "n1");
            run(0, "recover", "apply", "1", "--accept-loss", "--endpoints", cluster.endpoints());

            try (RingKvClient client = cluster.newClient()) {
                KeyspaceCalls recovered = new KeyspaceCalls(ShardCalls.of(client), "app", WAIT);
                IntStream.range(0, 5).forEach(i -> put(recovered, "later" + i, "1"));
                assertThat(recovered.describe().join().getKeys()).isEqualTo(6);
            }
            assertThat(missingKeys(cluster)).isEmpty();
        }
    }

    private static void put(KeyspaceCalls keyspace, String key, String value) {
        KeyspaceWriteOp.Builder write = KeyspaceWriteOp.newBuilder();
        write.getTxnBuilder()
                .addThenBuilder()
                .getPutBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value));
        keyspace.write(write).join();
    }

    @Test
    void dumpAndRecoveryGiveAllButTheDamagedRangeOfTheOnlyReplica() throws IOException {
        try (EmbeddedCluster cluster =
                startWithLinkedSnapshots(EmbeddedClusterOptions.ofServers(1).withManagers(1))) {
            stopAndDamage(cluster, Map.of("s1", value(1_500).toUtf8()));
            Path dump = directory.resolve("dump.jsonl");
            assertThat(run(8, "debug", "dump", "--data", directory.resolve("s1").toString(), dump.toString()))
                    .containsPattern("the keys above \"key 14..?\" up to \"key 15..?\" may be missing");
            assertThat(Files.readAllLines(dump)).hasSizeBetween(KEYS - KEYS_PER_BLOCK_MAX, KEYS - 1);

            cluster.restart("s1");
            CompletableFuture<GetResult> unanswered = cluster.client().get(key(1_500), LongTimeouts.READ);
            awaitPlan(cluster, "s1");
            unanswered.cancel(false);
            run(0, "recover", "apply", "1", "--accept-loss", "--endpoints", cluster.endpoints());

            assertThat(missingKeys(cluster)).contains(1_500).hasSizeLessThan(KEYS_PER_BLOCK_MAX);
            assertRepaired(cluster, "s1", RepairKind.SALVAGE);
            EmbeddedCluster.await(
                    WAIT,
                    () -> cluster.client().blocking().status().toString().contains("gave up the damaged keys above"),
                    () -> "a report of the loss");
        }
    }

    /** The log no longer has the keys, and the snapshot shares its tables with the store. */
    private EmbeddedCluster startWithLinkedSnapshots(EmbeddedClusterOptions options) {
        EmbeddedCluster cluster = EmbeddedCluster.start(options.withReplicationFactor(options.servers())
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

    /** Damages a text on each server, in its store and its snapshots. */
    private void stopAndDamage(EmbeddedCluster cluster, Map<String, String> texts) throws IOException {
        texts.keySet().forEach(cluster::stop);
        for (Map.Entry<String, String> each : texts.entrySet()) {
            damage(directory.resolve(each.getKey()), each.getValue(), List.of(TABLES, SNAPSHOTS));
        }
    }

    /** Flips a bit of a text in every file that has it. For each pattern, a file with such a name must have it. */
    private static void damage(Path server, String text, List<String> patterns) throws IOException {
        // All are searched first, because the text is unreadable in the second link to a damaged file.
        Map<Path, byte[]> damaged = new HashMap<>();
        for (String pattern : patterns) {
            int before = damaged.size();
            try (Stream<Path> store = Files.walk(server.resolve("store"));
                    Stream<Path> raft = Files.walk(server.resolve("raft"))) {
                for (Path file : Stream.concat(store, raft)
                        .filter(path -> String.valueOf(path.getFileName()).matches(pattern))
                        .toList()) {
                    int at = file.toString().matches(".*(/store-\\d+|\\.part)")
                            ? (int) TableSearch.offsetOf(file, text.getBytes(StandardCharsets.UTF_8))
                            : -1;
                    if (at >= 0) {
                        byte[] bytes = Files.readAllBytes(file);
                        bytes[at] ^= 1;
                        damaged.put(file, bytes);
                    }
                }
            }
            assertThat(damaged.size())
                    .as("files %s of %s with \"%s\"", pattern, server, text)
                    .isGreaterThan(before);
        }
        for (Map.Entry<Path, byte[]> file : damaged.entrySet()) {
            Files.write(file.getKey(), file.getValue());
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

    private static String awaitLeader(EmbeddedCluster cluster) {
        CompletableFuture<String> found = new CompletableFuture<>();
        EmbeddedCluster.await(WAIT, () -> leader(cluster).map(found::complete).isPresent(), () -> "a leader");
        return found.join();
    }

    private static Optional<String> leader(EmbeddedCluster cluster) {
        return cluster.runningServers().stream()
                .filter(server ->
                        cluster.server(server).replicas().reports().stream().anyMatch(ReplicaReport::getLeaderReady))
                .findFirst();
    }

    /** Many bytes of the file, all over what is in use of it. */
    private static void damage(Path server, Random random) throws IOException {
        List<Path> tables = tablesOf(server);
        assertThat(tables).isNotEmpty();
        for (Path table : tables) {
            damageTable(table, random);
        }
    }

    /** Those of the snapshots too, because a merge may have replaced the table that the store shared with them. */
    private static List<Path> tablesOf(Path server) throws IOException {
        try (Stream<Path> store = Files.walk(server.resolve("store"));
                Stream<Path> raft = Files.walk(server.resolve("raft"))) {
            return Stream.concat(store, raft)
                    .filter(file -> file.toString().matches(".*(/store-\\d+|\\.part)"))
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

    private static void awaitEqualReplicas(EmbeddedCluster cluster) {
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
    }

    private static void awaitPlan(EmbeddedCluster cluster, String server) {
        EmbeddedCluster.await(
                WAIT,
                () -> run(0, "recover", "plan", "--endpoints", cluster.endpoints())
                        .contains("damaged ranges of " + server),
                () -> "a plan that names the damage");
    }
}
