package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.CommandOutput;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The disks of all replicas fill together, so a node above its watermark must keep doing all that needs no space. */
final class NearlyFullDiskIT {
    @Test
    void aReadOnlyNodeIsReadyAndServesReadsDeletesRenewalsWatchesAndBackups(
            @TempDir Path data, @TempDir Path backup, @TempDir Path earlier) throws IOException {
        Prerequisites.require(
                data.toFile().getFreeSpace() < data.toFile().getTotalSpace() * 0.98,
                "the lowest watermark needs a disk that is at least 2 % full");
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofNodes(1)
                .withShards(1)
                .withDirectory(data)
                .withServerSetting("http.port", "0");
        String lease;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
            http.send("PUT", "/v1/kv/key", "value");
            http.send("PUT", "/v1/kv/shop/old", "value");
            CommandOutput.of("backup", "create", earlier, "--endpoints", cluster.endpoints())
                    .exitsWith(0);
            http.send("DELETE", "/v1/kv/shop/old", "");
            http.send("PUT", "/v1/kv/shop/new", "value");
            lease = http.send("POST", "/v1/leases?ttl=30m", "")
                    .json()
                    .get("lease")
                    .getAsString();
        }

        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                options.withServerSetting("disk.read-only", "1").withServerSetting("disk.enough-free", "0B"))) {
            DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
            EmbeddedCluster.await(
                    Await.DEADLINE,
                    () -> http.exchange("GET", "/readyz", new byte[0]).status() == 200,
                    () -> "a ready node");
            assertThat(http.send("PUT", "/v1/kv/more", "value").status()).isEqualTo(507);
            assertThat(http.get("/v1/kv/key").text()).isEqualTo("value");
            assertThat(http.send("PUT", "/v1/leases/" + lease, "").status()).isEqualTo(200);
            ByteArrayOutputStream said = new ByteArrayOutputStream();
            assertThat(CommandCall.run(
                            said,
                            said,
                            Map.of(),
                            "backup",
                            "create",
                            backup.toString(),
                            "--endpoints",
                            cluster.endpoints()))
                    .as("%s", said)
                    .isZero();
            assertThat(CommandOutput.of(
                                    "backup",
                                    "restore",
                                    earlier,
                                    "--prefix",
                                    "shop/",
                                    "--yes",
                                    "--endpoints",
                                    cluster.endpoints())
                            .exitsWith(9)
                            .err())
                    .contains("disk");
            assertThat(http.get("/v1/kv/shop/new").text())
                    .as("a restore that cannot put keys back deletes none")
                    .isEqualTo("value");
            try (EventStream watch = new EventStream(http, "/v1/watch/key", "")) {
                assertThat(watch.next().type()).isEqualTo("synced");
                assertThat(http.send("DELETE", "/v1/kv/key", "").status()).isEqualTo(200);
                assertThat(watch.next().type()).isEqualTo("delete");
            }
        }
    }
}
