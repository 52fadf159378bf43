package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The commands that look at individual replicas, while one server misses writes and after it has caught up. */
final class ReplicaCommandsIT {
    /** More than one page on each of the two shards. */
    private static final int KEYS = 2_400;

    private static final String HASH_OF_ABC = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad";
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final SortedMap<String, String> records = new TreeMap<>();

    @Test
    void showWhatEachServerStoresAndWhichOneLags() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(2))) {
            for (int key = 0; key < KEYS; key++) {
                records.put("key" + key, "abc");
            }
            put(cluster, records);
            String address = cluster.server("s3").addresses().client();

            await(
                    cluster,
                    out -> count(out, HASH_OF_ABC) == 3
                            && count(out, "\"leader\"") == 1
                            && count(out, "\"follower\"") == 2,
                    "replicas",
                    "key7",
                    "-o",
                    "jsonl");
            await(cluster, tsv()::equals, "debug", "dump", "--server", address, "--format", "tsv");
            assertSelections(cluster);

            cluster.stop("s3");
            records.put("key7", "new");
            put(cluster, Map.of("key7", "new"));
            assertStoppedServerIsReported(cluster);

            cluster.restart("s3");
            await(cluster, "No replica lags.\n"::equals, "handoff");
            await(cluster, tsv()::equals, "debug", "dump", "--server", "s3", "--format", "tsv");
        }
    }

    private static void assertSelections(EmbeddedCluster cluster) {
        await(
                cluster,
                "key2399\tabc\n"::equals,
                "debug",
                "dump",
                "--server",
                "s1",
                "--format",
                "tsv",
                "--prefix",
                "key2399");
        await(cluster, out -> count(out, "absent") == 3, "replicas", "missing");
        assertThat(ringkv(cluster, "debug", "dump", "--server", "s3", "--shard", "1")
                        .exitsWith(0)
                        .out()
                        .lines()
                        .count())
                .isBetween(1_001L, KEYS - 1_001L);
        assertThat(ringkv(cluster, "count").exitsWith(0).out()).isEqualTo(KEYS + "\n");
        ringkv(cluster, "replicas", "missing").exitsWith(3);
        ringkv(cluster, "debug", "dump", "--server", "s9").exitsWith(3);
        ringkv(cluster, "debug", "dump", "--server", "s1", "--shard", "9").exitsWith(3);
        ringkv(cluster, "debug", "dump", "--server", "s1", "--data", "s1").exitsWith(2);
        ringkv(cluster, "debug", "dump").exitsWith(2);
    }

    private static void assertStoppedServerIsReported(EmbeddedCluster cluster) {
        Pattern lagging = Pattern.compile("\"server\":\"s3\",\"entriesBehind\":[1-9]\\d*,\"since\":\"\\d.*server is ");
        await(cluster, lagging.asPredicate(), "handoff", "-o", "jsonl");
        CommandOutput replicas = ringkv(cluster, "replicas", "key7").exitsWith(8);
        assertThat(replicas.out()).containsPattern("s3 .* unknown");
        assertThat(replicas.err()).contains("Server s3 does not answer");
        assertThat(ringkv(cluster, "debug", "dump", "--server", "s3")
                        .exitsWith(5)
                        .out())
                .as("no other replica answers in its place")
                .isEmpty();
    }

    private static void put(EmbeddedCluster cluster, Map<String, String> values) {
        List<CompletableFuture<?>> puts = values.entrySet().stream()
                .<CompletableFuture<?>>map(entry -> cluster.client()
                        .put(Bytes.utf8(entry.getKey()), Bytes.utf8(entry.getValue()), LongTimeouts.WRITE))
                .toList();
        puts.forEach(CompletableFuture::join);
    }

    private String tsv() {
        return records.entrySet().stream()
                .map(entry -> entry.getKey() + "\t" + entry.getValue() + "\n")
                .collect(Collectors.joining());
    }

    private static long count(String out, String text) {
        return out.lines().filter(line -> line.contains(text)).count();
    }

    private static void await(EmbeddedCluster cluster, Predicate<String> expected, String... words) {
        AtomicReference<String> last = new AtomicReference<>("");
        EmbeddedCluster.await(
                PATIENCE,
                () -> {
                    CommandOutput output = ringkv(cluster, words);
                    last.set(output.toString());
                    return expected.test(output.out());
                },
                () -> "other output of " + List.of(words) + " than " + last.get());
    }

    private static CommandOutput ringkv(EmbeddedCluster cluster, String... words) {
        return CommandOutput.of(
                Stream.concat(Stream.of("--endpoints", cluster.endpoints(), "--timeout", "1m"), Stream.of(words))
                        .toArray());
    }
}
