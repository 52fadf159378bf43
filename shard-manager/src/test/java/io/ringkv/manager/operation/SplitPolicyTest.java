package io.ringkv.manager.operation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SplitPolicyTest {
    @ParameterizedTest
    @CsvSource({"3, 3, 256, 1024", "3, 5, 256, 1024", "2, 3, 256, 256", "3, 1, 256, 256", "3, 3, 64, 64"})
    void aNewClusterGetsLargeShardsOnlyWhereTheyAreCheap(int level, int replicas, long mibBefore, long mibAfter) {
        assertThat(new SplitPolicy(false, mibBefore << 20).forNewCluster(level, replicas))
                .isEqualTo(new SplitPolicy(true, mibAfter << 20));
    }
}
