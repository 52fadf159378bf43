package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DataLoadTest {
    private static final long CLIENT_TAKES_BYTES = 64 << 20;

    /** With large values, too many puts in flight would overflow the client's queue and the load would fail. */
    @Test
    void sendsFewLargeValuesAtATime() {
        for (int valueBytes : new int[] {0, 1_000, 200_000, 1 << 20}) {
            int inFlight = DataLoad.inFlight(new BenchData(1000, 20, valueBytes));

            assertThat(inFlight).isBetween(1, 512);
            assertThat((long) inFlight * (valueBytes + 20)).isLessThan(CLIENT_TAKES_BYTES / 2);
        }
        assertThat(DataLoad.inFlight(new BenchData(1000, 20, 1_000))).isEqualTo(512);
    }
}
