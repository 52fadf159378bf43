package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.ClusterStatus;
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
            ClusterStatus status = client.status(SHORT);
            if (!status.getComplete()) {
                return "no manager is the leader";
            }
            if (!status.getPlaced()) {
                return "the shards have not been placed yet; servers: " + status.getServersCount();
            }
            for (ShardStatus shard : status.getShardsList()) {
                if (shard.getLeader() == 0
                        || shard.getHealthyReplicas() < shard.getRecord().getReplicasCount()) {
                    return "shard " + shard.getRecord().getShard() + " has "
                            + (shard.getLeader() == 0 ? "no" : "a") + " leader and " + shard.getHealthyReplicas()
                            + " healthy replicas";
                }
            }
            return null;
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
