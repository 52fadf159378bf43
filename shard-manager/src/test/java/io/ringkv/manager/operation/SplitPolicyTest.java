package io.ringkv.manager.operation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SplitPolicyTest {
    private static final long GIB = 1L << 30;
    private static final SplitPolicy GROWING = SplitPolicy.growing(true, 3);

    @Test
    void theSizeOfANewClusterGrowsUnlessOneWasSet() {
        assertThat(SplitPolicy.INITIAL.forNewCluster(3)).isEqualTo(GROWING);
        assertThat(SplitPolicy.INITIAL.forNewCluster(1)).isEqualTo(new SplitPolicy(true, 256 << 20, true));
        assertThat(new SplitPolicy(false, GIB).forNewCluster(3).bytesFor(3_000, 3))
                .isEqualTo(GIB);
    }

    @ParameterizedTest
    @CsvSource({"3, 1, 2, 2", "3, 10, 4, 4", "3, 100, 8, 8", "3, 1000, 32, 32", "5, 100, 8, 9", "50, 100, 4, 8"})
    void aServerKeepsFewReplicasAtAnySize(int servers, long gibPerServer, int fewest, int most) {
        long total = gibPerServer * GIB * servers / 3;
        List<Double> shards = new ArrayList<>(List.of(0.5, 0.5));

        for (int step = 1; step <= 1_000; step++) {
            split(shards, total / 1_000 * step, servers);
        }

        assertThat(shards.size() * 3 / servers).isBetween(fewest, most);
    }

    @Test
    void aClusterOfLargeShardsThatGrowsToFiftyServersUsesAll() {
        List<Double> shards = new ArrayList<>(List.of(0.5, 0.5));

        for (int servers = 3; servers <= 50; servers++) {
            split(shards, 100 * GIB, servers);
            assertThat(shards.size() * 3 / servers)
                    .as("replicas on each of %d servers", servers)
                    .isBetween(4, 8);
        }

        assertThat(shards).as("each server can lead a shard").hasSizeGreaterThan(50);
    }

    /** Halves the largest of these shares of the data until none is too large. */
    private static void split(List<Double> shards, long dataBytes, int servers) {
        while (shards.get(0) * dataBytes > GROWING.bytesFor(3L * shards.size(), servers)) {
            double half = shards.remove(0) / 2;
            shards.addAll(List.of(half, half));
        }
    }
}
