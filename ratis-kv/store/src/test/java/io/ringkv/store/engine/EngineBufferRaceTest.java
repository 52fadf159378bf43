package io.ringkv.store.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.MemoryStoreProvider;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Invariant: a read sees the state after one entry, and no older one than was applied when it began, wherever the
 * records are at that moment. Entry n writes n, padded to a varying length, to key n modulo the number of keys. The
 * budget holds only part of the data, so records keep moving from buffers to tables.
 */
class EngineBufferRaceTest {

    private static final int KEYS = 150;
    private static final int ENTRIES = 12_000;
    private static final long BUDGET_BYTES = 32 << 10;

    @TempDir
    private Path directory;

    private volatile boolean stop;
    private volatile long applied;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsSeeOneStateWhileRecordsMoveDown(boolean inMemory) throws Exception {
        StoreProvider stores =
                inMemory ? new MemoryStoreProvider() : new MapDbStoreProvider(new MapDbOptions(1 << 20, 0));
        ExecutorService background = Executors.newFixedThreadPool(3);
        ExecutorService readers = Executors.newFixedThreadPool(2);
        try (EngineFixture fixture = new EngineFixture(directory, stores, BUDGET_BYTES, 1, 10, background)) {
            fixture.applyUpTo(1);
            ShardFixture writer = ShardFixture.created();
            ShardReader reader = fixture.engine.reader();
            applyUpTo(fixture, writer, KEYS);
            List<Future<?>> reading = List.of(readers.submit(() -> get(reader)), readers.submit(() -> scan(reader)));

            applyUpTo(fixture, writer, ENTRIES);

            stop = true;
            for (Future<?> one : reading) {
                one.get(60, TimeUnit.SECONDS);
            }
        } finally {
            stop = true;
            readers.shutdown();
            background.shutdown();
        }
    }

    private void applyUpTo(EngineFixture fixture, ShardFixture writer, long last) throws Exception {
        for (long index = applied + 1; index <= last; index++) {
            String value = index + " ".repeat((int) (index * 31 % 401));
            writer.opening(1, index, index, ShardFixture.put(key(index), value));
            fixture.engine.apply(new Position(1, index), writer.entry());
            applied = index;
            if (index % 700 == 0) {
                fixture.keepTakingSnapshots();
            }
        }
    }

    private void get(ShardReader reader) {
        for (long i = 0; !stop; i++) {
            long before = applied;
            long seen = number(Reads.getHeapFirst(reader, ShardFixture.utf8(key(i))));
            assertThat(seen % KEYS).isEqualTo(i % KEYS);
            assertThat(seen).isGreaterThan(before - KEYS);
        }
    }

    private void scan(ShardReader reader) {
        while (!stop) {
            long before = applied;
            long[] seen = reader.scan(new ScanRange(new byte[0], null, 2 * KEYS, 1 << 20, false)).records().stream()
                    .mapToLong(EngineBufferRaceTest::number)
                    .distinct()
                    .sorted()
                    .toArray();
            assertThat(seen).hasSize(KEYS);
            assertThat(seen[KEYS - 1]).isEqualTo(seen[0] + KEYS - 1).isGreaterThanOrEqualTo(before);
        }
    }

    private static String key(long index) {
        return "key" + index % KEYS;
    }

    private static long number(@Nullable StoredRecord record) {
        if (record == null) {
            throw new AssertionError("a key that always exists is missing");
        }
        return Long.parseLong(new String(record.value(), StandardCharsets.UTF_8).trim());
    }
}
