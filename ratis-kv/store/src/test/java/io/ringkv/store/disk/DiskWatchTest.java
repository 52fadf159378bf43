package io.ringkv.store.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DiskWatchTest {
    private record Space(long freeBytes, long totalBytes) implements DiskSpace {}

    @ParameterizedTest
    @CsvSource({"130, 1000, true", "105, 1000, false", "90, 1000, true", "35, 1000, false", "3000, 1000000, true"})
    void aTemporaryFileNeitherStopsWritesNorFillsTheDisk(long freeMib, long totalMib, boolean fits) {
        DiskWatch watch = DiskWatch.start(new Space(freeMib << 20, totalMib << 20), DiskWatermarks.of(90, 0), () -> 0);
        assertThat(watch.hasRoomFor(8 << 20)).isEqualTo(fits);
    }
}
