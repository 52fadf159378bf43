package io.ringkv.server.storage.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardFixture;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.MemoryStoreProvider;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Invariant: buffers and tables read as one map at every step, and merges bound their number and size. */
class LayeredStoreTest {
    private static final int KEYS = 20_000;

    @Test
    void readsAsOneMapWhileItGrowsIsOverwrittenAndShrinks(@TempDir Path directory) throws IOException {
        AtomicLong heap = new AtomicLong();
        LayeredStore store = new LayeredStore(
                new TableFiles(directory, new MemoryStoreProvider(), new ReadCache(64, 4, 1 << 20)),
                heap::addAndGet,
                Runnable::run);
        ShardState state = ShardFixture.created().state();
        NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        Random random = new Random(1);
        int mostTables = 0;
        for (int round = 1; round <= 45; round++) {
            byte[] value = new byte[4_000 + round];
            for (int write = 0; write < (round > 40 ? KEYS : 700); write++) {
                byte[] key = key(random.nextInt(KEYS));
                byte[] record = round > 40 || random.nextInt(5) == 0 ? null : value;
                assertArrayEquals(model.get(key), store.get(key));
                state.countRecord(key, record == null ? model.remove(key) : model.put(key, record), record);
                store.put(key, record == null ? ChangeSet.tombstone() : record);
            }
            store.freeze();
            try (Layers earlier = store.acquire()) {
                store.flush(Checkpoint.of(state, new Position(1, round), new byte[0]), random.nextBoolean());
                store.merge(false, bytes -> {});
                assertReads(earlier, model);
            }
            try (Layers layers = store.acquire()) {
                assertReads(layers, model);
                mostTables = Math.max(mostTables, layers.tables.size());
                assertThat(MergePolicy.Size.of(layers.sizes()).bytes())
                        .isLessThan(state.dataBytes() * 3 / 2 + (9 << 20));
            }
        }
        store.close();

        assertThat(mostTables).isEqualTo(MergePolicy.TABLES_MAX);
        assertThat(heap).hasValue(0);
        assertThat(store.tryAcquire()).isNull();
    }

    @Test
    void flushesGoOnDuringALongMergeAndKeepTheTablesFew(@TempDir Path directory) throws IOException {
        LayeredStore store = new LayeredStore(
                new TableFiles(directory, new MemoryStoreProvider(), ReadCache.OFF), bytes -> {}, Runnable::run);
        ShardState state = ShardFixture.created().state();
        NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        flushTables(3, store, state, model);

        store.merge(true, bytes -> flushTables(25, store, state, model));

        try (Layers layers = store.acquire()) {
            assertReads(layers, model);
            assertThat(layers.tables).hasSizeBetween(2, 2 * MergePolicy.TABLES_MAX + 1);
            assertThat(new StoredState(TableFiles.manifestIn(directory), (key, record) -> {}).tables())
                    .isEqualTo(layers.tables.stream().map(Table::name).toList());
        }
        store.merge(true, bytes -> {});
        store.close();
    }

    @Test
    void aMergeThatDoesNotFitStillKeepsTheTablesFew(@TempDir Path directory) throws IOException {
        LayeredStore store = new LayeredStore(
                new TableFiles(directory, new MemoryStoreProvider(), ReadCache.OFF), bytes -> {}, Runnable::run);
        NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
        flushTables(10, store, ShardFixture.created().state(), model);

        assertThatThrownBy(() -> store.merge(true, bytes -> {
                    if (bytes > 9_000_000) {
                        throw new IOException("no room");
                    }
                }))
                .hasMessage("no room");

        try (Layers layers = store.acquire()) {
            assertThat(layers.tables).hasSize(7);
            model.forEach((key, record) -> assertArrayEquals(record, layers.get(key)));
        }
        store.close();
    }

    /** Each table overwrites a key of the one before it. */
    private static void flushTables(int count, LayeredStore store, ShardState state, Map<byte[], byte[]> model)
            throws IOException {
        for (int table = 0; table < count; table++) {
            for (byte[] key : List.of(key(0), key(model.size() + 1))) {
                byte[] record = new byte[1_100_000 + model.size()];
                state.countRecord(key, model.put(key, record), record);
                store.put(key, record);
            }
            store.freeze();
            store.flush(Checkpoint.of(state, new Position(1, model.size()), new byte[0]), false);
        }
    }

    private static byte[] key(int number) {
        return InternalKey.data(InternalKey.number(number));
    }

    private static void assertReads(Layers layers, NavigableMap<byte[], byte[]> model) {
        StoreCursor cursor = layers.cursor(key(100), key(300));
        model.subMap(key(100), key(300)).forEach((key, record) -> {
            assertArrayEquals(key, cursor.next() ? cursor.key() : null);
            assertArrayEquals(record, cursor.record());
        });
        assertThat(cursor.next()).isFalse();
        IntStream.range(0, 100).mapToObj(LayeredStoreTest::key).forEach(key -> {
            byte[] inMemory = layers.inMemory(key);
            if (inMemory != null) {
                assertArrayEquals(model.getOrDefault(key, ChangeSet.tombstone()), inMemory);
            }
            assertArrayEquals(model.get(key), layers.get(key));
        });
    }

    @Test
    void aStoredFilterPassesAllItsKeysAndFewOthers() {
        BloomFilter written = new BloomFilter(KEYS);
        IntStream.range(0, KEYS).forEach(number -> written.add(key(number)));
        BloomFilter read = new BloomFilter(ByteBuffer.wrap(written.toBytes()));
        IntPredicate passes = number -> read.mayHave(BloomFilter.hash(key(number)));

        assertThat(IntStream.range(0, KEYS).allMatch(passes)).isTrue();
        assertThat(IntStream.range(KEYS, 2 * KEYS).filter(passes).count()).isLessThan(KEYS / 50);
    }
}
