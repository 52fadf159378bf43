package io.ringkv.server.split;

import io.ringkv.common.FeatureLevel;
import io.ringkv.server.engine.PrefetchingSource;
import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.snapshot.SnapshotWriter;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import io.ringkv.server.storage.table.Checkpoint;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.LayeredStore;
import io.ringkv.server.storage.table.Layers;
import io.ringkv.server.storage.table.RunWriter;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** The store of a child while it is built, and the first snapshot of that store. Not thread-safe. */
final class ChildFiles {
    /** Changes beyond this go to a further table. */
    private static final long BUFFER_BYTES_MAX = 8L << 20;

    /** Enough for merges to keep up with the flushes, and few enough that the copy soon returns to the parent's changes. */
    private static final int MERGE_STEPS_PER_FLUSH = 4;

    private final ChildCopy.Target target;
    private final ShardState state = new ShardState();
    private final LayeredStore store;
    private final int level;

    /** @param parent stands in the manifests that merges need until {@link #finish}, so that the child never opens one of those */
    ChildFiles(ChildCopy.Target target, ShardMeta parent) throws IOException {
        this.target = target;
        this.store = new LayeredStore(
                new TableFiles(
                        target.store(),
                        target.stores(),
                        ReadCache.OFF,
                        target.settings().tableBytesMax()),
                bytes -> {},
                Runnable::run);
        this.level = parent.level();
        state.setMeta(parent);
    }

    ShardState state() {
        return state;
    }

    /** Adds as many records as fit into one table. Their keys must be above all that the store has. */
    void append(StoreCursor records) throws IOException {
        try (RunWriter table = store.newInitialRun(state.dataBytes(), level)) {
            while (!table.isTableFull() && records.next()) {
                state.countRecord(records.key(), null, records.record());
                table.add(records.key(), records.record());
            }
            store.addInitialRun(table);
        }
    }

    /** Starts to read the records that {@link #set} is about to replace. */
    void prefetch(List<byte[]> keys) {
        PrefetchingSource.prefetch(store, keys, new ConcurrentLinkedQueue<>(), target.prefetch());
    }

    /** Sets a record, or removes it if it is null. */
    void set(byte[] key, byte @Nullable [] record) {
        byte[] old = store.get(key);
        if (Arrays.equals(old, record)) {
            return;
        }
        state.countRecord(key, old, record);
        store.put(key, record == null ? ChangeSet.tombstone() : record);
    }

    /**
     * Bounds the heap of the changes.
     *
     * @param merges false while clients wait for the child
     */
    void flushIfFull(boolean merges) throws IOException {
        if (store.bufferedBytes() > Math.min(BUFFER_BYTES_MAX, target.settings().tableBytesMax())) {
            var unused = flush();
            for (int steps = merges ? MERGE_STEPS_PER_FLUSH : 0; steps > 0; ) {
                steps = store.merger().step(false, bytes -> {}) ? steps - 1 : 0;
            }
        }
    }

    private Checkpoint flush() throws IOException {
        Checkpoint checkpoint = Checkpoint.of(state, ChildCopy.POSITION, new byte[0]);
        store.freeze();
        store.flush(checkpoint, false);
        return checkpoint;
    }

    /** Writes the store's manifest and the snapshot, durably, so that the child opens without loading the snapshot. */
    void finish(ShardMeta meta) throws IOException {
        state.setMeta(meta);
        Checkpoint checkpoint = flush();
        if (meta.level() >= FeatureLevel.LINKED_SNAPSHOTS
                && state.dataBytes() > target.settings().copyBytesMax()) {
            store.link(checkpoint, target.snapshot());
        } else {
            try (Layers tables = store.acquireTables()) {
                new SnapshotWriter(checkpoint.contents(), () -> false)
                        .write(tables.cursor(KeyRange.ALL), target.snapshot());
            } catch (StateDamagedException e) {
                throw new IOException("the child's store is damaged", e);
            }
        }
        close();
    }

    void close() {
        store.close();
    }
}
