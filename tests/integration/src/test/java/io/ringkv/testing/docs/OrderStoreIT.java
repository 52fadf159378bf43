package io.ringkv.testing.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Await;
import io.ringkv.common.Rotation;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.Splits;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class OrderStoreIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void keepsItsInvariantsWhileAShardSplitsAndANodeIsKilled() {
        run(16, 3);
    }

    @Test
    @Tag("soak")
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void keepsItsInvariantsWith64CallersWhile2ShardsSplitInto24() {
        run(64, Rotation.rounds(24, 8));
    }

    private static void run(int callers, int shards) {
        try (EmbeddedCluster cluster =
                        EmbeddedCluster.start(EmbeddedClusterOptions.ofNodes(3).withShards(2));
                OrderLoad load = new OrderLoad(new OrderStore(cluster.client().blocking(), TIMEOUT), callers)) {
            load.awaitCalls(200);
            for (int count = 2; count < shards; count++) {
                Splits.start(cluster.client(), count - Integer.highestOneBit(count) + 1);

                int expected = count + 1;
                Await.until(
                        expected + " shards",
                        () -> cluster.client().blocking().shardMap().shards().size() >= expected);
                if (count == (shards + 1) / 2) {
                    cluster.kill("n2");
                    load.awaitCalls(200);
                    cluster.restart("n2");
                }
            }
            load.awaitCalls(200);
            assertThat(load.finish())
                    .allMatch(failure -> failure.family() == ErrorFamily.UNAVAILABLE
                            || failure.family() == ErrorFamily.OUTCOME_UNKNOWN);
        }
    }
}
