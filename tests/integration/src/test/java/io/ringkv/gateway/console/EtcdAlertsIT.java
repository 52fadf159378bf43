package io.ringkv.gateway.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.backup.Shards;
import io.ringkv.client.keyspace.KeyspaceCalls;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.rpc.KeyspaceAdminOp;
import io.ringkv.rpc.KeyspaceLimits;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real Prometheus scrapes the etcd ports, and evaluates etcd's standard alerts. */
@Tag("system")
final class EtcdAlertsIT {
    private final String address = "127.0.0.1:" + ClusterPorts.freeBase("127.0.0.1");

    @Test
    @SuppressWarnings("try") // Prometheus is used through its address.
    void theAlertsFollowTheQuotaTheLeaderAndTheQuorum(@TempDir Path directory) throws IOException {
        Prerequisites.program("prometheus");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                        .withManagers(1)
                        .withShards(1)
                        .withServerSetting("etcd.port", "0"));
                Program prometheus = start(cluster, directory)) {
            await("sum(etcd_server_has_leader) == 3 and sum(etcd_server_is_leader) == 1");
            await("absent(ALERTS{alertname!='etcdHighFsyncDurations'})");

            fill(cluster);
            awaitAlerts("etcdDatabaseQuotaLowSpace", "etcdHighNumberOfFailedGRPCRequests");
            await("count(etcd_debugging_mvcc_keys_total == 1 and etcd_debugging_mvcc_current_revision > 1) == 3");
            await("histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0");

            List<String> servers = new ArrayList<>(cluster.runningServers());
            String leader = leader(cluster);
            servers.remove(leader);
            cluster.kill(leader);
            awaitAlerts("etcdMembersDown");
            await("increase(etcd_server_leader_changes_seen_total[15m]) > 0");

            cluster.kill(servers.get(0));
            awaitAlerts("etcdInsufficientMembers", "etcdNoLeader");
            assertThat(put(cluster, servers.get(1), "eA==", "")).isEqualTo(503);
            await("rate(etcd_server_proposals_failed_total[15m]) > 0");
            awaitAlerts("etcdGRPCRequestsSlow");
        }
    }

    /** Fills the keyspace to 99 % of its quota, and has a put refused after Prometheus has seen a first call. */
    private void fill(EmbeddedCluster cluster) {
        for (String server : cluster.runningServers()) {
            EmbeddedCluster.await(
                    Http.TIMEOUT, () -> put(cluster, server, "YQ==", "AAAA".repeat(33_000)) == 200, () -> "a put");
        }
        KeyspaceCalls keyspace = Shards.of(cluster.client()).keyspace("default", Http.TIMEOUT);
        keyspace.administer(
                        keyspace.describe().join().getId(),
                        KeyspaceAdminOp.newBuilder()
                                .setSetLimits(KeyspaceLimits.newBuilder().setQuotaBytes(100_000)))
                .join();
        await("count(grpc_server_handled_total{grpc_method='Put', grpc_code='OK'} > 0) == 3");
        assertThat(put(cluster, "s1", "Yg==", "AAAA".repeat(1_000))).isEqualTo(429);
    }

    private static int put(EmbeddedCluster cluster, String server, String key, String value) {
        String request = "{\"key\": \"%s\", \"value\": \"%s\"}".formatted(key, value);
        return Http.send("POST", port(cluster, server), "/v3/kv/put", request).statusCode();
    }

    private static String leader(EmbeddedCluster cluster) {
        List<String> leaders = new ArrayList<>();
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> {
                    leaders.clear();
                    cluster.runningServers().stream()
                            .filter(name -> Http.get(port(cluster, name), "/metrics")
                                    .body()
                                    .contains("\netcd_server_is_leader 1"))
                            .forEach(leaders::add);
                    return leaders.size() == 1;
                },
                () -> "one leader in " + leaders);
        return leaders.get(0);
    }

    private static String port(EmbeddedCluster cluster, String server) {
        return Objects.requireNonNull(
                cluster.server(server).gateway().addresses().get("etcd"));
    }

    private Program start(EmbeddedCluster cluster, Path directory) throws IOException {
        String targets = cluster.runningServers().stream()
                .map(name -> "'" + port(cluster, name) + "'")
                .collect(Collectors.joining(", "));
        // Without a leader, a scrape waits 2 s for one.
        Path config = Files.writeString(directory.resolve("prometheus.yml"), """
                global: {scrape_interval: 4s, evaluation_interval: 1s}
                rule_files: ['%s']
                scrape_configs: [{job_name: etcd, static_configs: [{targets: [%s]}]}]
                """.formatted(
                        SourceTree.path("tests/integration/src/test/resources/etcd-alerts.yml"), targets));
        return Program.serve(
                address,
                "/-/ready",
                directory.resolve("log"),
                "prometheus",
                "--config.file=" + config,
                "--storage.tsdb.path=" + directory.resolve("data"),
                "--web.listen-address=" + address);
    }

    private void awaitAlerts(String... names) {
        List.of(names).forEach(name -> await("ALERTS{alertname='" + name + "'}"));
    }

    private void await(String query) {
        EmbeddedCluster.await(
                Http.TIMEOUT,
                () -> answer(query).contains("\"value\""),
                () -> query + " among " + answer("{__name__=~'ALERTS|up|etcd_server_.*'}"));
    }

    private String answer(String query) {
        return Http.get(address, "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8))
                .body();
    }
}
