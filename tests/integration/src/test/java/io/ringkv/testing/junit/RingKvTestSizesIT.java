package io.ringkv.testing.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.BlockingRingKvClient;
import org.junit.jupiter.api.Test;

/** The cluster is as large as the annotation says. */
final class RingKvTestSizesIT {
    @Test
    @RingKvTest(servers = 2, managers = 1, shards = 3, replicationFactor = 1)
    void hasFewerReplicasThanServersIfToldSo(BlockingRingKvClient client) {
        assertThat(client.shardMap().shards()).hasSize(3);
        assertThat(client.shardMap().replicationFactor()).isEqualTo(1);
    }
}
