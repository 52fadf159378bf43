package io.ringkv.testing.cluster;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.health.ClusterHealth;
import io.ringkv.common.id.ShardId;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.ShardStatus;
import io.ringkv.server.main.ServerProcess;
import java.time.Duration;
import java.util.Collection;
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
    static long leaderOf(Bytes key, BlockingRingKvClient client, Collection<ServerProcess> servers) {
        try {
            ShardId shard = client.locate(key).shard().id();
            ClusterStatus cluster = client.status(SHORT);
            // The client may be asking a node that is cut off from the leading manager.
            if (!cluster.getComplete()) {
                return servingLeader(shard, servers);
            }
            return cluster.getShardsList().stream()
                    .filter(status -> status.getRecord().getShard() == shard.value())
                    .mapToLong(ShardStatus::getLeader)
                    .findFirst()
                    .orElse(0);
        } catch (RingKvException unanswered) {
            return 0;
        }
    }

    private static long servingLeader(ShardId shard, Collection<ServerProcess> servers) {
        return servers.stream()
                .filter(server -> server.replicas().replicas().stream()
                        .anyMatch(replica -> replica.shard().equals(shard)
                                && replica.division().serving()))
                .mapToLong(server -> server.id().value())
                .findFirst()
                .orElse(0);
    }
}
