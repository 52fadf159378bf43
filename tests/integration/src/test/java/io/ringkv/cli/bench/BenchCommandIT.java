package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The bench makes changes itself, and says what they did to the load. */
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
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("Server s2 is being drained.");
    }

    @Test
    void endsWithTheExitCodeOfAChangeThatFailed() {
        int code = bench("--during", "server drain s9");

        assertThat(code).isNotZero();
        assertThat(out.toString(StandardCharsets.UTF_8)).isEmpty();
        assertThat(err.toString(StandardCharsets.UTF_8)).contains("s9");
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
