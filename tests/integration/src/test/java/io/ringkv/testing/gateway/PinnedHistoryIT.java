package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.Snapshot;
import io.ringkv.common.Await;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A snapshot that stays open holds back history, which every report shows apart from the data. */
final class PinnedHistoryIT {
    private static final int VALUE_BYTES = 100_000;

    @Test
    void everyReportNamesTheHistoryAndItsPin() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("http.port", "0"))) {
            BlockingRingKvClient client = cluster.client().blocking();
            EmbeddedCluster.await(
                    Await.DEADLINE,
                    () -> shard(client).getHistory().getUndoRoomBytes() > 0,
                    () -> "the room of a shard without history");
            client.put("report/1", "1", LongTimeouts.WRITE);
            try (Snapshot forgotten = client.snapshot("report/")) {
                assertThat(forgotten.async().renew().join()).isTrue();
                for (int i = 0; i <= 30; i++) {
                    client.put("state", "x".repeat(VALUE_BYTES), LongTimeouts.WRITE);
                }
                EmbeddedCluster.await(
                        Await.DEADLINE,
                        () -> shard(client).getHistory().getBytes() > 30 * VALUE_BYTES,
                        () -> shard(client).toString());

                assertThat(shard(client).getDataBytes()).isBetween(1L * VALUE_BYTES, 2L * VALUE_BYTES);
                String pinned = "shard 1 has 2.9 MiB of [\\d.]+ .iB, pinned by a snapshot of 127\\S+ for \\d";
                assertThat(run(cluster, "status")).containsPattern(pinned);
                assertThat(run(cluster, "doctor")).containsPattern(pinned);
                DocumentedHttp http = new DocumentedHttp(cluster.server("n1").gateway());
                assertThat(List.of(
                                run(cluster, "status -o jsonl"),
                                http.get("/v1/status").text()))
                        .allMatch(json -> json.contains("\"pinCount\":1,\"pins\":[{\"kind\":\"snapshot\""));
                assertThat(http.exchange("GET", "/metrics", new byte[0]).text())
                        .containsPattern("ringkv_shard_history_bytes\\{shard=\"1\"} 3\\d{6}")
                        .contains("ringkv_shard_history_pin_age_seconds{kind=\"snapshot\",shard=\"1\"");
            }
            EmbeddedCluster.await(
                    Await.DEADLINE, () -> run(cluster, "status").contains("not pinned"), () -> run(cluster, "status"));

            run(cluster, "del --prefix report/");
            EmbeddedCluster.await(
                    Await.DEADLINE,
                    () -> run(cluster, "shard list").contains("a deletion"),
                    () -> run(cluster, "shard list"));
        }
    }

    @Test
    void everyReportNamesTheFeedOfABackupThatHasStopped(@TempDir Path archive) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofNodes(1).withShards(1).withServerSetting("http.port", "0"))) {
            BlockingRingKvClient client = cluster.client().blocking();
            assertThat(run(cluster, "backup follow --once " + archive)).contains("Point 1");
            for (int i = 0; i <= 30; i++) {
                client.put("state", "x".repeat(VALUE_BYTES), LongTimeouts.WRITE);
            }
            EmbeddedCluster.await(
                    Await.DEADLINE,
                    () -> shard(client).getHistory().getFeedBytes() > 31 * VALUE_BYTES,
                    () -> shard(client).toString());

            assertThat(run(cluster, "status")).contains("and a feed of 3.0 MiB, pinned by a backup for");
            assertThat(run(cluster, "status -o jsonl")).containsPattern("\"feedBytes\":\"?3\\d{6}");
            assertThat(new DocumentedHttp(cluster.server("n1").gateway())
                            .exchange("GET", "/metrics", new byte[0])
                            .text())
                    .containsPattern("ringkv_shard_feed_bytes\\{shard=\"1\"} 3\\d{6}");
        }
    }

    private static ShardStatus shard(BlockingRingKvClient client) {
        return client.status(ReadOptions.defaults()).getShards(0);
    }

    private static String run(EmbeddedCluster cluster, String words) {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        CommandCall.run(said, said, Map.of("RINGKV_ENDPOINTS", cluster.endpoints()), words.split(" ", -1));
        return said.toString(StandardCharsets.UTF_8);
    }
}
