package io.ringkv.server.salvage;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.table.Checkpoint;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.LayeredStore;
import io.ringkv.server.storage.table.Layers;
import io.ringkv.server.storage.table.RecordPage;
import io.ringkv.server.storage.table.StoredState;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Changes the records of a closed store outside of any log entry, and keeps its counts and digest right. Not thread-safe. */
final class StoreEditor implements AutoCloseable {
    /** The record of an index entry. */
    static final byte[] PRESENT = {1};

    /** This buffer is outside of the server's budget. */
    private static final long BUFFER_BYTES_MAX = 8 << 20;

    final ShardState state;
    private final StoredState stored;
    private final LayeredStore store;

    interface Visitor {
        void visit(byte[] key, byte[] record) throws IOException;
    }

    StoreEditor(StoredState stored, TableFiles files) throws IOException {
        this.stored = stored;
        this.state = stored.state();
        this.store = new LayeredStore(files, bytes -> {}, Runnable::run);
        store.open(stored);
        try (Layers layers = store.acquire()) {
            stored.index(layers);
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    ShardMeta meta() {
        return Objects.requireNonNull(state.meta());
    }

    byte @Nullable [] get(byte[] key) {
        return store.get(key);
    }

    /** The lowest key of a range that has a record; null if there is none. */
    byte @Nullable [] firstKey(KeyRange range) {
        try (Layers layers = store.acquire()) {
            StoreCursor cursor = layers.cursor(range);
            return cursor.next() ? cursor.key() : null;
        }
    }

    /** Visits the records of a range. The visitor may change the record that it is given, and any outside of the range. */
    void forEach(KeyRange range, Visitor visitor) throws IOException {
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

    /** Stores a record or tombstone. */
    void set(byte[] key, byte[] record) throws IOException {
        byte[] before = get(key);
        byte[] after = ChangeSet.isTombstone(record) ? null : record;
        if (!Arrays.equals(before, after)) {
            state.countRecord(key, before, after);
            store.put(key, record);
        }
        if (store.unflushedBytes() > BUFFER_BYTES_MAX) {
            flush();
        }
    }

    void remove(byte[] key) throws IOException {
        set(key, ChangeSet.tombstone());
    }

    void remove(KeyRange range) throws IOException {
        forEach(range, (key, record) -> remove(key));
    }

    void flush() throws IOException {
        store.freeze();
        store.flush(Checkpoint.of(state, stored.header().position(), stored.configuration()), false);
    }

    @Override
    public void close() {
        store.close();
    }
}
