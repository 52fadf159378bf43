package io.ringkv.gateway.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.Snapshot;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.CommandOutput;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RingKvTest(servers = 3, managers = 1, shards = 2)
final class MetricsIT {
    private static final Bytes KEY = Bytes.utf8("secret-key");

    @Test
    void countsRequestsFsyncsAndElectionsWithoutNamingAKey(EmbeddedCluster cluster) {
        cluster.client()
                .put(KEY, Bytes.utf8("secret-value"), LongTimeouts.WRITE)
                .join();

        HttpResponse<String> response = Http.get(Http.addressOf(cluster, "s1"), "/metrics");
        String servers = scrape(cluster, cluster.runningServers().stream());

        assertThat(response.headers().firstValue("Content-Type")).hasValue("text/plain; version=0.0.4; charset=utf-8");
        assertThat(response.body()).contains("ringkv_build_info{name=\"s1\",role=\"server\"");
        assertThat(servers).doesNotContain("secret", "shard=", "ringkv_cluster_");
        assertThat(sum(servers, "ringkv_request_duration_seconds_count{op=\"put\",outcome=\"ok\"}"))
                .isPositive();
        for (String stage : List.of("fsync", "replication", "apply")) {
            assertThat(sum(servers, "ringkv_request_stage_duration_seconds_sum{stage=\"" + stage + "\"}"))
                    .as(stage)
                    .isPositive();
        }
        assertThat(sum(servers, "ringkv_raft_fsync_duration_seconds_sum")).isPositive();
        assertThat(sum(servers, "ringkv_raft_leader_changes_total")).isPositive();
        awaitPositive(cluster, "m1", "ringkv_raft_election_duration_seconds_count");
        awaitPositive(cluster, "m1", "ringkv_raft_fsync_duration_seconds_count");
    }

    @Test
    void theLeadingManagerReportsADeadServer(EmbeddedCluster cluster) {
        cluster.kill("s3");

        awaitPositive(cluster, "m1", "ringkv_cluster_shards_under_replicated");
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> sum(scrape(cluster, Stream.of("m1")), "ringkv_cluster_servers{state=\"ACTIVE\"}") == 2,
                () -> "two active servers");
        assertThat(scrape(cluster, Stream.of("s1", "s2")))
                .as("the followers' questions to their leaders")
                .doesNotContain("op=\"scan");
    }

    @Test
    void everyMetricInTheManualExists(@TempDir Path archive) throws IOException {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("etcd.port", "0"))) {
            // Some metrics exist only beside a mirror, an archive, a pin or a call that has waited.
            addMirror(cluster);
            makeACallWait(cluster);
            CommandOutput.of(
                            "backup",
                            "follow",
                            archive,
                            "--once",
                            "--timeout",
                            "2m",
                            "--endpoints",
                            cluster.endpoints())
                    .exitsWith(0);
            try (Snapshot pin = cluster.client().blocking().snapshot("pinned/")) {
                assertThat(pin.async().renew().join()).isTrue();
                assertDocumentedMetrics(cluster);
            }
        }
    }

    private static void makeACallWait(EmbeddedCluster cluster) {
        String port = Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("etcd"));
        // The first call creates the keyspace.
        Http.send("POST", port, "/v3/kv/range", "{\"key\": \"YQ==\"}");
        CommandOutput.of("keyspace", "set", "default", "--max-rate", "1", "--endpoints", cluster.endpoints())
                .exitsWith(0);
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    Http.send("POST", port, "/v3/kv/range", "{\"key\": \"YQ==\"}");
                    return scrape(cluster, Stream.of("s1")).contains("reason=\"rate\"");
                },
                () -> "a wait for the rate");
    }

    static void addMirror(EmbeddedCluster cluster) {
        CommandOutput.of("keyspace", "create", "source", "--endpoints", cluster.endpoints())
                .exitsWith(0);
        CommandOutput.of(
                        "keyspace",
                        "mirror",
                        "standby",
                        "--source",
                        "source",
                        "--once",
                        "--from-cluster",
                        cluster.endpoints(),
                        "--endpoints",
                        cluster.endpoints())
                .exitsWith(0);
    }

    private static void assertDocumentedMetrics(EmbeddedCluster cluster) throws IOException {
        cluster.client().get(KEY, LongTimeouts.READ).join();
        List<String> documented = Pattern.compile("(?<=`)ringkv_\\w*[a-z](?=`)")
                .matcher(Files.readString(SourceTree.path("docs/operate/monitor.md")))
                .results()
                .map(MatchResult::group)
                .toList();
        List<String> missing = new ArrayList<>(documented);

        assertThat(documented).hasSizeGreaterThan(25);
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    String all = scrape(cluster, Stream.of("m1", "s1"));
                    missing.removeIf(name -> all.contains("\n" + name));
                    return missing.isEmpty();
                },
                missing::toString);
    }

    private static void awaitPositive(EmbeddedCluster cluster, String process, String series) {
        EmbeddedCluster.await(Http.TIMEOUT, () -> sum(scrape(cluster, Stream.of(process)), series) > 0, () -> series);
    }

    private static String scrape(EmbeddedCluster cluster, Stream<String> processes) {
        return processes
                .map(name -> Http.get(Http.addressOf(cluster, name), "/metrics").body())
                .collect(Collectors.joining());
    }

    private static double sum(String scrape, String series) {
        return scrape.lines()
                .filter(line -> line.startsWith(series + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(series.length())))
                .sum();
    }
}
