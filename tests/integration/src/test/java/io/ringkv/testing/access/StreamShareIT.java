package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamShareIT {
    private static final int STREAMS = 16;
    private static final Bytes KEY = Bytes.utf8("app/key");

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void oneCallerCannotKeepAllStreams(boolean signsIn) {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(1)
                .withServerSetting("frontend.streams-max", Integer.toString(STREAMS)))) {
            cluster.enableAuthentication();
            Credentials app = cluster.addUser("app", "app/");
            Credentials greedy = signsIn ? cluster.addUser("greedy", "app/") : null;
            List<RingKvClient> clients = Stream.generate(() -> cluster.newClient(greedy))
                    .limit(STREAMS)
                    .toList();
            try (RingKvClient late = cluster.newClient(app)) {
                clients.stream()
                        .map(client -> client.get(KEY).handle((found, refusal) -> true))
                        .toList()
                        .forEach(CompletableFuture::join);

                assertThat(late.get(KEY, ReadOptions.defaults().withTimeout(Duration.ofMinutes(1)))
                                .join()
                                .value())
                        .isEmpty();
            } finally {
                clients.forEach(RingKvClient::close);
            }
        }
    }
}
