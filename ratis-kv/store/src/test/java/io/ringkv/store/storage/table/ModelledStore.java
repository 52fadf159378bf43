package io.ringkv.store.storage.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardFixture;
import io.ringkv.shard.ShardState;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreProvider;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A store beside a plain map with the same records. */
public final class ModelledStore implements AutoCloseable {
    public final NavigableMap<byte[], byte[]> model = new TreeMap<>(Arrays::compareUnsigned);
    final ShardState state = ShardFixture.created().state();
    final AtomicLong heap = new AtomicLong();
    public LayeredStore store;
    Merger merger;
    long index;

    /** The bytes of all tables that flushes and merges have written. */
    long writtenBytes;

    private final Set<Table> seen = new HashSet<>();
    private final Path directory;
    private final StoreProvider stores;
    private final long tableBytesMax;

    public ModelledStore(Path directory, StoreProvider stores, int level, long tableBytesMax) throws IOException {
        this.directory = directory;
        this.stores = stores;
        this.tableBytesMax = tableBytesMax;
        this.store = newStore();
        this.merger = new Merger(store);
        setLevel(level);
    }

    public void setLevel(int level) {
        state.setMeta(Objects.requireNonNull(state.meta()).withLevel(level));
    }

    private LayeredStore newStore() throws IOException {
        return new LayeredStore(
                new TableFiles(directory, stores, new ReadCache(64, 4, 1 << 20), tableBytesMax),
                heap::addAndGet,
                Runnable::run);
    }

    public static byte[] key(long number) {
        return InternalKey.data(InternalKey.number(number));
    }

    static long numberOf(byte[] key) {
        return ByteBuffer.wrap(key).getLong(InternalKey.DATA_PREFIX_BYTES);
    }

    /** Sets a record, or with null deletes it. */
    public void set(long number, byte @Nullable [] record) {
        byte[] key = key(number);
        state.countRecord(key, record == null ? model.remove(key) : model.put(key, record), record);
        store.put(key, record == null ? ChangeSet.tombstone() : record);
    }

    public void flush() throws IOException {
        store.freeze();
        store.flush(Checkpoint.of(state, new Position(1, ++index), new byte[0]), index % 2 == 0);
        countWritten();
    }

    boolean step(boolean eagerly, Merger.SpaceCheck space) throws IOException {
        boolean hasMerged = merger.step(eagerly, space);
        countWritten();
        return hasMerged;
    }

    void mergeAll(boolean eagerly) throws IOException {
        for (int steps = 0; step(eagerly, bytes -> {}); steps++) {
            assertThat(steps).as("steps of the merges").isLessThan(5_000);
        }
    }

    private void countWritten() {
        try (Layers layers = store.acquire()) {
            layers.tables.stream().filter(seen::add).forEach(table -> writtenBytes += table.bytes);
        }
    }

    long tableBytes() {
        try (Layers layers = store.acquire()) {
            return layers.tables.stream().mapToLong(table -> table.bytes).sum();
        }
    }

    int runs() {
        try (Layers layers = store.acquire()) {
            return layers.runs.size();
        }
    }

    public StoredState manifest() throws IOException {
        return new StoredState(TableFiles.manifestIn(directory), (key, record) -> {});
    }

    /** Drops the buffers, as a crash does. */
    public void reopen() throws IOException {
        store.close();
        store = newStore();
        merger = new Merger(store);
        store.open(manifest());
    }

    public void assertEqualsModel() {
        try (Layers layers = store.acquire()) {
            assertReads(store.cursor(layers, KeyRange.ALL), model);
            assertReads(store.cursor(layers, KeyRange.ALL, true), model.descendingMap());
            List<byte[]> keys = List.copyOf(model.keySet());
            for (int at = 3; at < keys.size(); at += 97) {
                KeyRange range =
                        new KeyRange(keys.get(at - 3), at % 2 == 0 ? keys.get(at) : KeyRange.after(keys.get(at)));
                assertReads(
                        store.cursor(layers, range, true),
                        model.subMap(range.from(), true, range.end(), false).descendingMap());
            }
            model.keySet().stream().filter(key -> key[key.length - 1] == 7).forEach(key -> {
                assertArrayEquals(model.get(key), layers.get(key));
                assertArrayEquals(null, layers.get(KeyRange.after(key)));
            });
        }
    }

    static void assertReads(StoreCursor cursor, NavigableMap<byte[], byte[]> expected) {
        expected.forEach((key, record) -> {
            assertArrayEquals(key, cursor.next() ? cursor.key() : null);
            assertArrayEquals(record, cursor.record());
        });
        assertThat(cursor.next()).isFalse();
    }

    @Override
    public void close() {
        store.close();
        assertThat(heap).hasValue(0);
    }
}
