package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.RingKvClient;
import org.junit.jupiter.api.Test;

final class EmbeddedTlsIT {
    @Test
    void keepsALargeValueWhenItsLeaderIsCutOff() {
        try (EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(3)
                .withManagers(1)
                .withShards(1)
                .withTls(true))) {
            RingKvClient client = cluster.client();
            Bytes key = Bytes.utf8("key");
            Bytes value = Bytes.utf8("v".repeat(500_000));
            client.blocking().put(key, value, LongTimeouts.WRITE);

            cluster.partition(cluster.leaderOf(key));

            assertThat(client.blocking().get(key, LongTimeouts.READ).value()).contains(value);
            assertThat(cluster.clientOptions().build().tls()).isPresent();
        }
    }
}
