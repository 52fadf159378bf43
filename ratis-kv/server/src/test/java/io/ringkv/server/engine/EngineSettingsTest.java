package io.ringkv.server.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EngineSettingsTest {
    /** Guards against: what is written during a snapshot fills the heap of a small server. */
    @ParameterizedTest
    @CsvSource({"96, 12", "512, 64", "4096, 64"})
    void writesDuringASnapshotTakeAnEighthOfTheHeapAtMost(long heapMebibytes, long overlayMebibytes) {
        assertThat(EngineSettings.DEFAULTS.forHeap(heapMebibytes << 20).overlayMaxBytes())
                .isEqualTo(overlayMebibytes << 20);
    }
}
