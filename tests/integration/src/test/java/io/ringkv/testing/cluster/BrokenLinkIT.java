package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.ServerStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BrokenLinkIT {

    private static final Duration WAIT = Duration.ofSeconds(60);
    private static final int KEYS = 32;

    /** With one replica of each shard no leader can move, so the calls must take another route. */
    @Test
    void bothEndsOfABrokenLinkServeAllKeysExactlyOnce() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(3)
                .withReplicationFactor(1)
                .withTls(true))) {
            // All ports of a server share this client.
            List<RingKvClient> ends = List.of(
                    cluster.server("s1").gateway().client(),
                    cluster.server("s2").gateway().client());
            ends.forEach(BrokenLinkIT::incrementAll);
            cluster.enableAuthentication();
            cluster.awaitReady(WAIT);

            cluster.cutLink("s1", "s2");
            ends.forEach(BrokenLinkIT::incrementAll);
            cluster.heal();
            ends.forEach(BrokenLinkIT::incrementAll);

            assertThat(IntStream.range(0, KEYS)
                            .mapToObj(key ->
                                    ends.get(0).increment(key(key), 0).join().value()))
                    .containsOnly(6L);
        }
    }

    @Test
    void leadersMoveToTheServerThatReachesBothEnds() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                EmbeddedClusterOptions.ofServers(3).withManagers(1).withShards(3))) {
            cluster.cutLink("s1", "s2");

            EmbeddedCluster.await(WAIT, () -> ledBy(cluster, "s3") == 3, () -> "s3 leads only " + ledBy(cluster, "s3"));
            incrementAll(cluster.server("s1").gateway().client());
        }
    }

    private static int ledBy(EmbeddedCluster cluster, String label) {
        return cluster.client().blocking().status().getServersList().stream()
                .filter(server -> server.getServer().getLabel().equals(label))
                .mapToInt(ServerStatus::getLeaders)
                .sum();
    }

    private static void incrementAll(RingKvClient client) {
        IntStream.range(0, KEYS)
                .mapToObj(key -> client.increment(key(key), 1))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private static Bytes key(int number) {
        return Bytes.utf8("k" + number);
    }
}
