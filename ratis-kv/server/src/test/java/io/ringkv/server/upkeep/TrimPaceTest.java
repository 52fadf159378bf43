package io.ringkv.server.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TrimPaceTest {
    @ParameterizedTest
    @CsvSource({"500, -1, true", "500, 0, false", "500, 1, false", "5, -1, false"})
    void trimWaitsOnlyWhileManyWritesShrinkTheHistory(int writes, int growth, boolean waits) {
        TrimPace pace = new TrimPace();
        assertThat(pace.leavesToWrites(1_000, 700, 9_000)).isFalse();

        assertThat(pace.leavesToWrites(1_250, 700 + writes, 9_000 + growth)).isEqualTo(waits);
        assertThat(pace.leavesToWrites(1_260, 700 + writes, 9_000 + growth)).isEqualTo(waits);

        assertThat(pace.leavesToWrites(1_500, 700 + writes, 9_000 + growth))
                .as("after the writes have ended")
                .isFalse();
    }
}
