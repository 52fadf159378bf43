package io.ringkv.store.storage.table;

import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.store.storage.BackgroundPace;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Writes a store outside of any log entry, for a split, a restore or a salvage. Not thread-safe.
 *
 * <p>Invariant: the counts and the digest in {@link #state} are those of the records, and every flush writes a manifest
 * with them.
 */
public final class StoreBuilder implements AutoCloseable {
    /** This buffer is outside of the server's budget. */
    private static final long BUFFER_BYTES_MAX = 8 << 20;

    private final LayeredStore store;
    private final Merger merger;
    private final ShardState state;
    private final Position position;
    private final byte[] configuration;
    private final long bufferBytesMax;
    private int mergeStepsPerFlush;

    /** Receives a key and its record. */
    public interface Visitor {
        void visit(byte[] key, byte[] record) throws IOException;
    }

    private StoreBuilder(TableFiles files, ShardState state, Position position, byte[] configuration) {
        this.store = new LayeredStore(files, bytes -> {}, Runnable::run);
        this.merger = new Merger(store);
        this.state = state;
        this.position = position;
        this.configuration = configuration;
        this.bufferBytesMax = Math.min(BUFFER_BYTES_MAX, files.tableBytesMax);
    }

    /** Starts an empty store, whose manifests have this log position. */
    public StoreBuilder(TableFiles files, ShardMeta meta, Position position) {
        this(files, new ShardState(), position, new byte[0]);
        state.setMeta(meta);
    }

    /** Continues the closed store that has this manifest. */
    public static StoreBuilder open(TableFiles files, StoredState stored) throws IOException {
        StoreBuilder builder =
                new StoreBuilder(files, stored.state(), stored.header().position(), stored.configuration());
        builder.store.open(stored);
        try (Layers layers = builder.store.acquire()) {
            stored.index(layers);
        } catch (RuntimeException e) {
            builder.close();
            throw e;
        }
        return builder;
    }

    public ShardState state() {
        return state;
    }

    public ShardMeta meta() {
        return Objects.requireNonNull(state.meta());
    }

    /** The records, for reading only. */
    public LayeredStore store() {
        return store;
    }

    /** Sets how many steps of a merge may follow the flush of a full buffer. At first there are none. */
    public void setMergeStepsPerFlush(int steps) {
        mergeStepsPerFlush = steps;
    }

    public byte @Nullable [] get(byte[] key) {
        return store.get(key);
    }

    /** The lowest key of a range that has a record; null if there is none. */
    public byte @Nullable [] firstKey(KeyRange range) {
        try (Layers layers = store.acquire()) {
            StoreCursor cursor = layers.cursor(range);
            return cursor.next() ? cursor.key() : null;
        }
    }

    /**
     * Visits the records of a range. The visitor may change the record that it is given, and any outside of the range.
     */
    public void forEach(KeyRange range, Visitor visitor) throws IOException {
        for (KeyRange rest = range; !rest.isEmpty(); ) {
            RecordPage page;
            try (Layers layers = store.acquire()) {
                page = RecordPage.read(layers.cursor(rest), rest);
            }
            for (Map.Entry<byte[], byte[]> record : page.records()) {
                visitor.visit(record.getKey(), record.getValue());
            }
            rest = new KeyRange(page.end(), rest.end());
        }
    }

    /** Adds as many records as fit into one table. Their keys must be above all that the store has. */
    public void append(StoreCursor records, BackgroundPace pace) throws IOException {
        try (RunWriter table = store.newInitialRun(state.dataBytes(), meta().level())) {
            table.follow(pace);
            while (!table.isTableFull() && records.next()) {
                state.countRecord(records.key(), null, records.record());
                table.add(records.key(), records.record());
            }
            store.addInitialRun(table);
        }
    }

    /** Stores a record. Null or a tombstone removes the key. */
    public void set(byte[] key, byte @Nullable [] record) throws IOException {
        replace(key, get(key), record == null || ChangeSet.isTombstone(record) ? null : record);
    }

    /** Like {@link #set}, for a caller that knows the present record. */
    void replace(byte[] key, byte @Nullable [] before, byte @Nullable [] after) throws IOException {
        if (!Arrays.equals(before, after)) {
            state.countRecord(key, before, after);
            store.put(key, after == null ? ChangeSet.tombstone() : after);
            flushAbove(bufferBytesMax);
        }
    }

    public void remove(KeyRange range) throws IOException {
        forEach(range, (key, record) -> set(key, null));
    }

    /** Flushes and merges if the buffer takes more heap than this. */
    void flushAbove(long bytes) throws IOException {
        if (store.bufferedBytes() > bytes) {
            flush();
            for (int steps = mergeStepsPerFlush; steps > 0; ) {
                steps = merger.step(false, needed -> {}) ? steps - 1 : 0;
            }
        }
    }

    /** Makes all records and the manifest durable, and returns the state in that manifest. */
    public Checkpoint flush() throws IOException {
        Checkpoint checkpoint = Checkpoint.of(state, position, configuration);
        store.freeze();
        store.flush(checkpoint, false);
        return checkpoint;
    }

    @Override
    public void close() {
        store.close();
    }
}
