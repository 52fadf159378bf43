package io.ringkv.common.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SortedSpoolTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 5_000, 100_000, Integer.MAX_VALUE})
    void sortsStablyWithRunsOfAnySize(int runBytes, @TempDir Path directory) throws IOException {
        SplittableRandom random = new SplittableRandom(runBytes);
        List<Map.Entry<Integer, String>> records = new ArrayList<>();
        try (SortedSpool spool = new SortedSpool(new SortedSpool.Disk(directory, bytes -> true), runBytes)) {
            for (int i = 0; i < 1_000; i++) {
                int key = random.nextInt(256);
                String value = (i + " ").repeat(random.nextInt(i % 10 == 0 ? 2_000 : 20));
                records.add(Map.entry(key, value));
                spool.add(new byte[] {(byte) key}, value.getBytes(StandardCharsets.UTF_8));
            }
            records.sort(Comparator.comparing(Map.Entry::getKey));
            for (int pass = 0; pass < 2; pass++) {
                List<Map.Entry<Integer, String>> found = new ArrayList<>();
                spool.forEach(
                        (key, value) -> found.add(Map.entry(key[0] & 0xff, new String(value, StandardCharsets.UTF_8))));
                assertThat(found).isEqualTo(records);
            }
        }
        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void needsTheDiskOnlyAboveOneRun(@TempDir Path directory) throws IOException {
        try (SortedSpool spool = new SortedSpool(new SortedSpool.Disk(directory, bytes -> false), 1_000)) {
            spool.add(new byte[1], new byte[500]);

            assertThatThrownBy(() -> spool.add(new byte[1], new byte[500])).hasMessageContaining("has no room");
        }
    }
}
