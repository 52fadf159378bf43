package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.MemoryStoreProvider;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EngineReadCacheTest {
    @Test
    void writesCacheNothingAndAReadPutsItsRecordOnTheHeap(@TempDir Path directory) throws Exception {
        try (EngineFixture fixture =
                new EngineFixture(directory, new MemoryStoreProvider(), EngineFixture.NO_BUDGET, 1, 10)) {
            fixture.applyUpTo(200);

            ShardReader reader = fixture.engine.reader();
            StoredRecord first = reader.scan(new ScanRange(new byte[0], null, 4, 1_000, false))
                    .records()
                    .get(3);
            assertThat(fixture.cache.misses()).isZero();
            assertThat(reader.multiGetFromMemory(List.of(first.key()), Long.MAX_VALUE))
                    .isNull();

            assertThat(Reads.text(reader.get(first.key()))).isEqualTo(Reads.text(first));

            assertThat(reader.multiGetFromMemory(List.of(first.key()), Long.MAX_VALUE))
                    .extracting(Reads::text)
                    .containsExactly(Reads.text(first));
            assertThat(fixture.cache.hits()).isEqualTo(1);
        }
    }
}
