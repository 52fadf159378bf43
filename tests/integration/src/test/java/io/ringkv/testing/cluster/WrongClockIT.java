package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.WriteOptions;
import io.ringkv.server.main.ServerConfig;
import io.ringkv.server.main.ServerParts;
import io.ringkv.server.main.ServerProcess;
import io.ringkv.testing.compat.PortRequests;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/** One of three nodes has a wrong time of day, which must change no expiry. */
final class WrongClockIT {
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final Map<String, Duration> errors = new ConcurrentHashMap<>();

    @Test
    void aLeaderUsesTheTimeOfTheMajorityAndWithoutOneNeitherStampsNorExpires() throws IOException {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofNodes(3).withShards(1).withServerSetting("resp.port", "0");
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options, this::start)) {
            BlockingRingKvClient client = cluster.client().blocking();
            cluster.client().leases().setWallClockTtls(true).join();
            client.put("session", "1", LongTimeouts.WRITE.withTtl(HOUR));
            String leader = cluster.leaderOf(Bytes.utf8("session"));
            Map<String, String> ports = cluster.server(leader).gateway().addresses();

            for (int hours : List.of(8, -8)) {
                errors.put(leader, Duration.ofHours(hours));
                client.put("code", "1", LongTimeouts.WRITE.withTtl(HOUR));
                long inAnHour = Instant.now().plus(HOUR).getEpochSecond();
                assertThat(PortRequests.redis(
                                Objects.requireNonNull(ports.get("resp")),
                                "SET r 1; EXPIREAT r " + inAnHour + "; EXPIRETIME r"))
                        .contains(":" + inAnHour);
                awaitExpiry(client);

                for (String key : List.of("session", "code", "r")) {
                    assertThat(client.expiry(Bytes.utf8(key))
                                    .flatMap(KeyExpiry::deadline)
                                    .orElseThrow()
                                    .getEpochSecond())
                            .as(key)
                            .isBetween(inAnHour - 600, inAnHour + 600);
                }
                assertThat(PortRequests.http(
                                        Objects.requireNonNull(ports.get("http")),
                                        "GET /metrics",
                                        HttpResponse.BodyHandlers.ofString())
                                .body())
                        .containsPattern("ringkv_clock_offset_seconds " + (hours < 0 ? "-" : "") + "28[78]\\d\\d");
            }

            // Two nodes restart and contradict each other. Both are ahead, so it does not matter which one leads.
            cluster.runningServers().forEach(cluster::kill);
            errors.putAll(Map.of("n1", Duration.ofHours(8), "n2", Duration.ofHours(4)));
            cluster.restart("n1");
            cluster.restart("n2");
            client.put("plain", "1", LongTimeouts.WRITE);
            assertThatThrownBy(() ->
                            client.put("late", "1", WriteOptions.defaults().withTtl(HOUR)))
                    .hasMessageContaining("clocks");
            assertThat(client.get("session", LongTimeouts.READ).entry()).isPresent();

            errors.clear();
            awaitExpiry(client);
        }
    }

    /** The leader that deletes this key has also looked for all earlier deadlines. */
    private static void awaitExpiry(BlockingRingKvClient client) {
        client.put("brief", "1", LongTimeouts.WRITE.withTtl(Duration.ofMillis(200)));
        EmbeddedCluster.await(
                PATIENCE, () -> client.get("brief", LongTimeouts.READ).entry().isEmpty(), () -> "the key to expire");
    }

    private ServerProcess start(ServerConfig config) {
        return ServerProcess.start(config, new ServerParts() {
            @Override
            public InstantSource wallClock() {
                return () -> Instant.now().plus(errors.getOrDefault(config.label(), Duration.ZERO));
            }
        });
    }
}
