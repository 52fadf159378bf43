package io.ringkv.server.split;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.shard.split.ChangedKeys;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.snapshot.TwoStepSnapshotWriter;
import io.ringkv.server.storage.table.Checkpoint;
import io.ringkv.server.storage.table.LayeredStore;
import io.ringkv.server.storage.table.RunWriter;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The store and the first snapshot of a child while they are built. Both always hold the same records. Not thread-safe. */
final class ChildFiles {
    /** Changes beyond this go to a further table. */
    private static final long BUFFER_BYTES_MAX = 8L << 20;

    private final TwoStepSnapshotWriter snapshot;
    private final ShardState state = new ShardState();
    private final LayeredStore store;

    /** The keys whose records differ from those in the snapshot's base. */
    private final ChangedKeys changed = new ChangedKeys(TokenRange.fullCircle());

    /**
     * Creates both files with these records.
     *
     * @param isPointless once true, the remaining records are left out, and the caller must not finish the files
     */
    ChildFiles(
            StoreProvider stores, Path directory, Path snapshotFile, StoreCursor records, BooleanSupplier isPointless)
            throws IOException {
        this.store = new LayeredStore(new TableFiles(directory, stores, ReadCache.OFF), bytes -> {}, Runnable::run);
        this.snapshot = new TwoStepSnapshotWriter(snapshotFile);
        try (RunWriter loader = store.newInitialRun()) {
            while (!isPointless.getAsBoolean() && records.next()) {
                state.countRecord(records.key(), null, records.record());
                loader.add(records.key(), records.record());
                snapshot.add(records.key(), records.record());
            }
            snapshot.endBase();
            store.addInitialRun(loader);
        } catch (IOException | RuntimeException | Error e) {

            snapshot.close();
            throw e;
        }
    }

    ShardState state() {
        return state;
    }

    /** Whether the changes since the base use too much memory. */
    boolean isFull() {
        return changed.isFull();
    }

    /** Sets a record, or removes it if it is null. */
    void set(byte[] key, byte @Nullable [] record) throws IOException {
        byte[] old = store.get(key);
        if (Arrays.equals(old, record)) {
            return;
        }
        state.countRecord(key, old, record);
        changed.add(key);
        store.put(key, record == null ? ChangeSet.tombstone() : record);
        if (store.bufferedBytes() > BUFFER_BYTES_MAX) {
            store.freeze();
            store.flush(null, false);
        }
    }

    /** Completes the snapshot and the store's manifest, durably, so that the child opens without loading the snapshot. */
    void finish(ShardMeta meta, Position position) throws IOException {
        state.setMeta(meta);
        Checkpoint checkpoint = Checkpoint.of(state, position, new byte[0]);
        snapshot.finish(checkpoint.contents(), new Changes());
        store.freeze();
        store.flush(checkpoint, false);
        close();
    }

    void close() throws IOException {
        store.close();
        snapshot.close();
    }

    private final class Changes implements StoreCursor {
        private final Iterator<byte[]> keys = changed.keys().iterator();
        private byte[] key = new byte[0];

        @Override
        public boolean next() {
            boolean moves = keys.hasNext();
            key = moves ? keys.next() : key;
            return moves;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] record() {
            return Objects.requireNonNullElse(store.get(key), ChangeSet.tombstone());
        }
    }
}
