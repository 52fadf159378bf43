package io.ringkv.gateway.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.ringkv.cli.backup.FollowMetrics;
import io.ringkv.client.Bytes;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.CommandOutput;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the files for Prometheus and Grafana in {@code conf/} with a real Prometheus. */
@Tag("system")
final class PrometheusIT {
    private static final Path ALERTS = SourceTree.path("conf/prometheus-alerts.yml");
    private static final Bytes KEY = Bytes.utf8("key");

    private final String address = "127.0.0.1:" + ClusterPorts.freeBase("127.0.0.1");

    @Test
    void everyAlertFiresForItsFaultAndNoneForAHealthyCluster() throws IOException {
        Path tests = SourceTree.path("tests/integration/src/test/resources/prometheus-alerts-test.yml");

        Program.run(
                "",
                "promtool",
                "check",
                "config",
                SourceTree.path("conf/prometheus.yml").toString());
        Program.run("", "promtool", "test", "rules", tests.toString());
        assertThat(find("alertname=\"(\\w+)\"", tests)).containsAll(find("alert: (\\w+)", ALERTS));
    }

    @Test
    @SuppressWarnings("try") // Prometheus is used through its address.
    void everyQueryFindsDataInARunningCluster(@TempDir Path directory) throws IOException {
        Prerequisites.program("prometheus");
        String backupAddress = "127.0.0.1:" + (HostPort.parse(address).port() + 1);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofServers(3).withShards(2).withServerSetting("etcd.port", "0"));
                FollowMetrics backup =
                        new FollowMetrics(HostPort.parse(backupAddress), () -> Optional.of(Instant.now()), () -> 0);
                Program prometheus = start(cluster, backupAddress, directory)) {
            CommandOutput.of(
                            "backup",
                            "follow",
                            directory.resolve("archive"),
                            "--once",
                            "--timeout",
                            "2m",
                            "--endpoints",
                            cluster.endpoints())
                    .exitsWith(0);
            MetricsIT.addMirror(cluster);
            awaitData(cluster, List.of("count(up == 1) == 7"));
            // The metrics of pauses appear with the first one after a scrape.
            System.gc();

            awaitData(cluster, dashboardQueries());
            awaitData(cluster, find("\\b((?:ringkv|jvm|process)_\\w+)", ALERTS));
            awaitData(
                    cluster,
                    find("expr: (?:\\|\n)?((?s:.*?))\n +(?:for|labels):", ALERTS).stream()
                            .map(rule -> "(" + rule + ") or vector(0)")
                            .toList());
            awaitData(cluster, List.of("count(ringkv_cluster_keys) == 1"));
            for (String name : List.of("m1", "s1")) {
                String own = Http.get(Http.addressOf(cluster, name), "/metrics")
                        .body()
                        .lines()
                        .filter(line -> line.contains("ringkv_"))
                        .collect(Collectors.joining("\n", "", "\n"));
                Program.run(own, "promtool", "check", "metrics");
            }

            cluster.kill("s3");

            awaitData(
                    cluster,
                    Stream.of("RingKvProcessDown", "RingKvServerUnresponsive", "RingKvShardUnderReplicated")
                            .map(alert -> "ALERTS{alertname='" + alert + "'}")
                            .toList());
            assertThat(query("ALERTS{alertname=~'RingKvWritesLost|RingKvReplicasDiverged'}"))
                    .isEmpty();
        }
    }

    private Program start(EmbeddedCluster cluster, String backupAddress, Path directory) throws IOException {
        String targets = Stream.concat(cluster.runningManagers().stream(), cluster.runningServers().stream())
                .map(name -> "'" + Http.addressOf(cluster, name) + "'")
                .collect(Collectors.joining(", ", "'" + backupAddress + "', ", ""));
        Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 2s, evaluation_interval: 1s}
                rule_files: ['%s']
                scrape_configs: [{job_name: ringkv, static_configs: [{targets: [%s]}]}]
                """.formatted(ALERTS, targets));
        return Program.serve(
                address,
                "/-/ready",
                directory.resolve("log"),
                "prometheus",
                "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=" + address);
    }

    private static List<String> dashboardQueries() throws IOException {
        JsonObject dashboard = JsonParser.parseString(Files.readString(SourceTree.path("conf/grafana-dashboard.json")))
                .getAsJsonObject();
        List<String> queries = dashboard.getAsJsonArray("panels").asList().stream()
                .map(JsonElement::getAsJsonObject)
                .filter(panel -> panel.has("targets"))
                .flatMap(panel -> panel.getAsJsonArray("targets").asList().stream())
                .map(target -> target.getAsJsonObject().get("expr").getAsString())
                .map(query -> query.replace("$job", "ringkv").replace("$__rate_interval", "5m"))
                .toList();
        assertThat(queries).hasSizeGreaterThan(25);
        return queries;
    }

    /** Sends requests to the cluster until each query has returned a number. */
    private void awaitData(EmbeddedCluster cluster, List<String> queries) {
        List<String> open = new ArrayList<>(queries);
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    cluster.client().put(KEY, KEY, LongTimeouts.WRITE).join();
                    cluster.client().get(KEY, LongTimeouts.READ).join();
                    while (!open.isEmpty() && query(open.get(0)).stream().anyMatch(value -> !value.equals("NaN"))) {
                        open.remove(0);
                    }
                    return open.isEmpty();
                },
                () -> "data for " + open.get(0));
    }

    private List<String> query(String query) {
        HttpResponse<String> response = Http.get(address, "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
        assertThat(response.statusCode()).as("%s: %s", query, response.body()).isEqualTo(200);
        JsonObject data =
                JsonParser.parseString(response.body()).getAsJsonObject().getAsJsonObject("data");
        return data.getAsJsonArray("result").asList().stream()
                .map(series ->
                        series.getAsJsonObject().getAsJsonArray("value").get(1).getAsString())
                .toList();
    }

    private static List<String> find(String pattern, Path file) throws IOException {
        List<String> found = Pattern.compile(pattern)
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1))
                .distinct()
                .toList();
        assertThat(found).hasSizeGreaterThan(10);
        return found;
    }
}
