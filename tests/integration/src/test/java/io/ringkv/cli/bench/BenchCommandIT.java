package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code ringkv bench}: cluster changes under load, and the subcommands p1 and p2. */
@Tag("system")
final class BenchCommandIT {
    @SuppressWarnings("NullAway.Init") // set before all tests
    private static EmbeddedCluster cluster;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @BeforeAll
    static void startCluster() {
        cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(4).withManagers(1).withShards(1));
    }

    @AfterAll
    static void endCluster() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void measuresBeforeDuringAndAfterAMoveThatItMakesItself() {
        // One of four servers has no replica, so one of two has: there is a move.
        String moves = "server drain s1 --wait; server undrain s1; server drain s2 --wait; server undrain s2";

        int code = bench("--style", "async", "--during", moves, "-o", "jsonl");

        assertThat(code).as("%s", err).isZero();
        String document = out.toString(StandardCharsets.UTF_8);
        assertThat(document).contains("\"change\":\"server drain s1", "\"before\":{", "\"during\":{", "\"after\":{");
        // How many there are in which phase depends on the machine.
        assertThat(numbers("operations", document))
                .hasSize(3)
                .anySatisfy(count -> assertThat(count).isPositive());
        assertThat(numbers("failures", document)).containsExactly(0L, 0L, 0L);
        assertThat(document).contains("\"throughputShareDuring\":", "\"p99FactorDuring\":");
        assertThat(err.toString(StandardCharsets.UTF_8))
                .contains("Server s2 is drained.", "ringkv del --prefix bench/");
    }

    @Test
    void endsWithTheExitCodeOfAChangeThatFailed() {
        int code = bench("--during", "server drain s9");

        assertThat(code).isNotZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).isEmpty();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("s9");
    }

    @Test
    void p1StartsAClusterOfEachSize(@TempDir Path directory) throws IOException {
        assertThat(sweep("p1", directory, "--servers", "1,2")).as("%s", err).isZero();

        assertFiles(directory, "p1", "servers,workload,", "1,put,", "1,get,", "2,put,", "2,get,");
    }

    @Test
    void p2MeasuresEachNumberOfClients(@TempDir Path directory) throws IOException {
        int code = sweep("p2", directory, "--clients", "1,3", "--endpoints", cluster.endpoints(), "-o", "jsonl");

        assertThat(code).as("%s", err).isZero();
        assertThat(numbers("callers", out.toString(StandardCharsets.UTF_8))).containsExactly(1L, 1L, 3L, 3L);
        assertFiles(directory, "p2", "clients,workload,", "1,put,", "1,get,", "3,put,", "3,get,");
    }

    @Test
    void rejectsOptionsBeforeTheSubcommand() {
        assertThat(bench("p2", "--endpoints", cluster.endpoints())).isEqualTo(2);
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("Put the options after p2");
    }

    private int sweep(String name, Path directory, String... more) {
        List<String> words = new ArrayList<>(List.of("bench", name, "--out", directory.toString()));
        words.addAll(List.of("--keys", "100", "--warm-up", "0ms", "--time", "100ms"));
        words.addAll(List.of(more));
        return CommandCall.run(out, err, Map.of(), words.toArray(String[]::new));
    }

    private static void assertFiles(Path directory, String name, String... lineStarts) throws IOException {
        assertThat(Files.readAllLines(directory.resolve(name + ".csv")))
                .zipSatisfy(
                        List.of(lineStarts), (line, start) -> assertThat(line).startsWith(start));
        assertThat(directory.resolve(name + ".svg")).content().contains("put: operations per second", "get: latency");
    }

    private static List<Long> numbers(String field, String document) {
        return Pattern.compile("\"" + field + "\":(\\d+)")
                .matcher(document)
                .results()
                .map(found -> Long.valueOf(found.group(1)))
                .toList();
    }

    private int bench(String... more) {
        List<String> words = new ArrayList<>(List.of("bench", "--workload", "put", "--callers", "4"));
        words.addAll(List.of("--keys", "100", "--warm-up", "0ms", "--time", "200ms"));
        words.addAll(List.of("--endpoints", cluster.endpoints()));
        words.addAll(List.of(more));
        return CommandCall.run(out, err, Map.of(), words.toArray(String[]::new));
    }
}
