package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.rpc.ShardStatus;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Asks the managers whether a cluster is ready and which server leads a shard. Threading: stateless. */
final class ClusterProbe {
    private static final ReadOptions SHORT = ReadOptions.defaults().withTimeout(Duration.ofSeconds(2));

    private ClusterProbe() {}

    /** Returns the reason why the cluster is not ready, or null if it is ready. */
    static @Nullable String problem(BlockingRingKvClient client) {
        try {
            return ClusterHealth.of(client.status(SHORT)).whyNotReady();
        } catch (RingKvException e) {
            return e.getMessage();
        }
    }

    /** Id of the server that leads the shard of a key; 0 if that is not known. */
    static long leaderOf(Bytes key, BlockingRingKvClient client) {
        try {
            int shard = client.locate(key).shard().id().value();
            return client.status(SHORT).getShardsList().stream()
                    .filter(status -> status.getRecord().getShard() == shard)
                    .mapToLong(ShardStatus::getLeader)
                    .findFirst()
                    .orElse(0);
        } catch (RingKvException unanswered) {
            return 0;
        }
    }
}
