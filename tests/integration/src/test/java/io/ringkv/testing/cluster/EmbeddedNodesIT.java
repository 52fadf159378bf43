package io.ringkv.testing.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.Await;
import io.ringkv.testing.junit.RingKvTest;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EmbeddedNodesIT {
    private static final Bytes KEY = Bytes.utf8("key");

    @Test
    @RingKvTest(nodes = 3, shards = 1)
    void aPartitionCutsOffTheManagerOfANode(EmbeddedCluster cluster) {
        AtomicReference<@Nullable String> leading = new AtomicReference<>();
        Await.until("a manager leads", () -> leading.updateAndGet(earlier -> cluster.managerLeader()) != null);
        String cut = Objects.requireNonNull(leading.get());
        cluster.partition(cut);
        Await.until(
                "another manager leads",
                () -> cluster.runningManagers().stream()
                        .anyMatch(name ->
                                !name.equals(cut) && cluster.manager(name).isLeader()));
    }

    @Test
    @RingKvTest(nodes = 3, shards = 1)
    void theLeaderIsFoundWhicheverNodeIsCutOff(EmbeddedCluster cluster) {
        for (String node : cluster.runningServers()) {
            cluster.partition(node);
            Await.until("its manager steps down", () -> !cluster.manager(node).isLeader());
            Await.until("another server leads", () -> !cluster.leaderOf(KEY).equals(node));
            cluster.restoreAll();
        }
    }

    @Test
    void aSecureNodeRestartsFromItsDirectoryAndAnotherJoins(@TempDir Path directory) {
        EmbeddedClusterOptions options =
                EmbeddedClusterOptions.ofNodes(1).withDirectory(directory).withTls(true);
        String endpoints;
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            cluster.enableAuthentication();
            cluster.client().blocking().put(KEY, KEY);
            endpoints = cluster.endpoints();
        }
        try (EmbeddedCluster cluster = EmbeddedCluster.start(options)) {
            assertThat(cluster.endpoints()).isEqualTo(endpoints);
            assertThat(cluster.client().blocking().get(KEY).value()).contains(KEY);
            cluster.restart("n2");
            Await.until("n2 joins", () -> cluster.server("n2").clusterId() != null);
            assertThat(cluster.server("n2").clusterId())
                    .isEqualTo(cluster.server("n1").clusterId());
        }
    }
}
