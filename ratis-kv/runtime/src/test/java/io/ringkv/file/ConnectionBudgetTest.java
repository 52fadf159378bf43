package io.ringkv.file;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ConnectionBudgetTest {
    @ParameterizedTest
    @CsvSource({
        "9223372036854775807, 910, 4096, 38826, 1024, 14560",
        "65536, 228, 4096, 9728, 1024, 3648",
        "65536, 60, 1280, 2560, 640, 960",
        "20000, 910, 4096, 9936, 1024, 4968",
        "4096, 910, 992, 1984, 496, 248",
        "1024, 910, 224, 448, 112, 56",
        "100, 910, 16, 32, 16, 16",
    })
    void followsTheLimitOfOpenFilesAndTheHeap(
            long files, long heapMib, int perPort, int allPorts, int perRaftPort, int httpPort) {
        assertThat(ConnectionBudget.of(files, heapMib << 20))
                .isEqualTo(new ConnectionBudget(perPort, allPorts, perRaftPort, httpPort));
    }
}
