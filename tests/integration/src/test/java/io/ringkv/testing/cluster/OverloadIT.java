package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.app.CommandCall;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClientOptions;
import io.ringkv.client.GetResult;
import io.ringkv.client.PutResult;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ExitCode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Far more callers than a shard has places for, all at once: most are refused at first, come back as they are told, and
 * all are served.
 *
 * <p>Guards against: refusals that callers get to see although there is time, a write that is acknowledged and missing,
 * a cluster that stays closed.
 */
final class OverloadIT {
    private static final int CLIENTS = 8;
    private static final int CALLERS = 2_000;
    private static final int PLACES = 64;
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(Duration.ofMinutes(2));

    @Test
    void everybodyIsServedInTheEnd() {
        EmbeddedClusterOptions options = EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("batch.queue-operations-max", Integer.toString(PLACES))
                .withServerSetting("batch.entry-operations-max", Integer.toString(PLACES));
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        List<RingKvClient> clients = new ArrayList<>();
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(RingKvClient.connect(ClientOptions.builder()
                        .endpoints(cluster.endpoints())
                        .meterRegistry(i == 0 ? meters : new SimpleMeterRegistry())
                        .build()));
            }
            List<CompletableFuture<PutResult>> writes = new ArrayList<>();
            for (int caller = 0; caller < CALLERS; caller++) {
                writes.add(clients.get(caller % CLIENTS).put(key(caller), value(caller), PATIENT));
            }
            writes.forEach(CompletableFuture::join);

            assertThat(meters.get("ringkv_client_retries_total")
                            .tag("cause", "overloaded")
                            .counter()
                            .count())
                    .as("there were too many")
                    .isPositive();
            List<CompletableFuture<GetResult>> reads = IntStream.range(0, CALLERS)
                    .mapToObj(caller -> clients.get(0).get(key(caller), LongTimeouts.READ))
                    .toList();
            for (int caller = 0; caller < CALLERS; caller++) {
                assertThat(reads.get(caller).join().value()).contains(value(caller));
            }
            theCommandFindsNothingElseEither(cluster.endpoints());
        } finally {
            clients.forEach(RingKvClient::close);
        }
    }

    private static void theCommandFindsNothingElseEither(String endpoints) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int exitCode = CommandCall.run(
                out,
                out,
                Map.of(),
                "overload",
                "--endpoints=" + endpoints,
                "--keys=100",
                "--callers=8",
                "--factor=50",
                "--clients=4",
                "--warm-up=100ms",
                "--time=1s");

        String said = out.toString(StandardCharsets.UTF_8);
        assertThat(exitCode).as(said).isIn(ExitCode.OK.value(), ExitCode.UNHEALTHY.value());
        // How fast it is under load is a question of the machine.
        assertThat(said.lines().filter(line -> line.contains("problem: ")))
                .allMatch(line -> line.contains("problem: throughput"));
        assertThat(said).contains("400");
    }

    private static Bytes key(int caller) {
        return Bytes.utf8("key " + caller);
    }

    private static Bytes value(int caller) {
        return Bytes.utf8("value " + caller);
    }
}
