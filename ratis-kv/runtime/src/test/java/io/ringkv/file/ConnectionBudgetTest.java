package io.ringkv.file;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectionBudgetTest {
    @ParameterizedTest
    @CsvSource({
        "9223372036854775807, 910, 19413, 1024",
        "65536, 60, 1280, 640",
        "20000, 910, 12420, 1024",
        "4096, 910, 2480, 496",
        "100, 910, 32, 16",
    })
    void followsTheLimitOfOpenFilesAndTheHeap(long files, long heapMib, int allPorts, int perRaftPort) {
        assertThat(ConnectionBudget.of(files, heapMib << 20)).isEqualTo(new ConnectionBudget(allPorts, perRaftPort));
    }

    @Test
    void manyTablesTakeTheDescriptorsOfConnectionsButNotTheLast() {
        ConnectionBudget budget = ConnectionBudget.of(4_096, 1L << 30);
        assertThat(budget.takenBy(372, 4_096)).isZero();
        assertThat(budget.takenBy(1_372, 4_096)).isEqualTo(1_000);
        assertThat(budget.takenBy(4_000, 4_096)).isEqualTo(budget.allPorts() - 32);
    }
}
