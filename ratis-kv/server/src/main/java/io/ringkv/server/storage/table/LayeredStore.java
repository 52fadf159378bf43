package io.ringkv.server.storage.table;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.DigestSum;
import io.ringkv.server.shard.RecordSource;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.buffer.MergedCursor;
import io.ringkv.server.storage.buffer.WriteBuffer;
import io.ringkv.server.storage.snapshot.SnapshotCorruptException;
import io.ringkv.server.storage.snapshot.TableList;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of a replica. Writes go to a buffer, a flush turns frozen buffers into a table, and a merge turns several tables into one.
 * One thread writes and freezes, one flushes and one merges at a time, and any number read.
 *
 * <p>Invariant: the tables that the manifest names hold exactly the records at its log position. A table is durable before the manifest
 * names it, the manifest is replaced atomically, and a table is deleted only afterwards. So a crash loses only buffers, whose entries are
 * in the log.
 */
public final class LayeredStore implements RecordSource {
    private static final byte[] FIRST = {};

    private final TableFiles files;
    private final LongConsumer memory;
    private final Executor background;
    private final AtomicLong bufferedBytes = new AtomicLong();

    /** Held during a merge. */
    private final ReentrantLock merging = new ReentrantLock();

    /** Held during a flush, and while a merge chooses its tables, so that the two never replace the same table. */
    private final ReentrantLock choosing = new ReentrantLock(true);

    /** The newest table of the running merge. A flush may replace the newer ones. */
    private volatile @Nullable Table newestMerging;

    private final LongAdder skippedTombstones = new LongAdder();

    /** The sizes of the tables in the last snapshot. Guarded by {@link #manifest}. */
    private final Map<TableList.Name, Long> linked = new HashMap<>();

    private final AtomicLong replacedLinkedBytes = new AtomicLong();

    /** Held while the list of tables and the manifest change. This object's monitor guards only the exchange of the layers. */
    private final Object manifest = new Object();

    private volatile Layers layers;
    private volatile boolean closed;
    private volatile boolean mergesStopped;
    private boolean hasManifest;

    /**
     * Creates an empty store.
     *
     * @param memory told by how much the heap of the buffers grows or shrinks
     * @param background closes tables for readers, which may be event loops
     */
    public LayeredStore(TableFiles files, LongConsumer memory, Executor background) {
        this.files = files;
        this.memory = memory;
        this.background = background;
        this.layers = new Layers(List.of(newBuffer()), null, List.of(), background);
    }

    private WriteBuffer newBuffer() {
        return new WriteBuffer(this::charge);
    }

    private boolean charge(long bytes) {
        bufferedBytes.addAndGet(bytes);
        memory.accept(bytes);
        return true;
    }

    /** Opens a table of a manifest that is older than all others, before the first write. */
    public void addOldest(TableList.Name name) throws IOException {
        Table table = files.open(name);
        addOldest(table);
        linked.put(name, table.size.bytes());
        hasManifest = true;
    }

    /** Finishes a table of {@link #newOldest}, before the first write. */
    public void addOldest(Table.Writer writer) throws IOException {
        addOldest(writer.finish(null));
    }

    private void addOldest(Table table) {
        exchange(old -> new Layers(old.buffers, null, concat(old.tables, List.of(table)), background));
    }

    /** Starts a table for the initial records. */
    public Table.Writer newOldest() throws IOException {
        return files.create(0);
    }

    /** The current layers, which the caller must close; null if the store is closed. */
    public @Nullable Layers tryAcquire() {
        while (true) {
            Layers current = layers;
            if (closed) {
                return null;
            } else if (current.tryAcquire()) {
                return current;
            }
        }
    }

    /** Like {@link #tryAcquire}, but throws {@link CancellationException} if the store is closed. */
    public Layers acquire() {
        Layers current = tryAcquire();
        if (current == null) {
            throw new CancellationException("The store is closed.");
        }
        return current;
    }

    /** Only the tables, which hold the records of the last flush. The caller must close them. */
    public Layers acquireTables() {
        try (Layers current = acquire()) {
            return new Layers(List.of(), null, current.tables, background);
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return get(key, 0);
    }

    private byte @Nullable [] get(byte[] key, int firstBuffer) {
        try (Layers current = acquire()) {
            return current.get(key, firstBuffer, false);
        }
    }

    @Override
    public void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        try (Layers current = acquire()) {
            StoreCursor cursor = current.cursor(from, end);
            while (cursor.next()) {
                if (!visitor.test(cursor.key(), cursor.record())) {
                    return;
                }
            }
        }
    }

    /** Writes a record or tombstone. A key that never left the buffer needs no tombstone, which scans would have to skip. */
    public void put(byte[] key, byte[] record) {
        WriteBuffer buffer = layers.buffers.get(0);
        if (ChangeSet.isTombstone(record) && buffer.get(key) != null && get(key, 1) == null) {
            buffer.remove(key);
        } else {
            buffer.put(key, record);
        }
    }

    /** The heap of all buffers. */
    public long bufferedBytes() {
        return bufferedBytes.get();
    }

    /** The size of the tables that only the last linked snapshot still uses. */
    public long replacedLinkedBytes() {
        return replacedLinkedBytes.get();
    }

    public boolean hasHardLinks() {
        return files.hasHardLinks;
    }

    /** Notes that a reader had to skip a long run of tombstones. */
    public void skipped(long tombstones) {
        skippedTombstones.add(tombstones);
    }

    /** Whether the next merge will take all tables, to remove the tombstones that readers keep skipping. */
    public boolean isSlowedByTombstones() {
        return MergePolicy.isSlowedByTombstones(layers.sizes(), skippedTombstones.sum());
    }

    /** Sets the records so far aside for the next flush. Not while one is running. */
    public void freeze() {
        if (layers.buffers.get(0).bytes() > 0) {
            exchange(old -> new Layers(concat(List.of(newBuffer()), old.buffers), old.flushed, old.tables, background));
        }
    }

    /**
     * Writes the frozen buffers to a table. After an {@link IOException} they are still there for the next flush.
     *
     * @param checkpoint the state at the last freeze; null to write no manifest, in a store that has none yet
     * @param keepsBuffer whether the newest of them stays on the heap for lookups
     * @throws StoreException if a table is damaged
     */
    public void flush(@Nullable Checkpoint checkpoint, boolean keepsBuffer) throws IOException {
        choosing.lock();
        try {
            flush(checkpoint, keepsBuffer, newestMerging);
        } finally {
            choosing.unlock();
        }
    }

    /** @param busy read before the layers are acquired, because the merge may end in between */
    private void flush(@Nullable Checkpoint checkpoint, boolean keepsBuffer, @Nullable Table busy) throws IOException {
        try (Layers before = acquire()) {
            List<WriteBuffer> frozen = before.buffers.subList(1, before.buffers.size());
            List<MergePolicy.Size> free = before.tables.stream()
                    .takeWhile(table -> !table.equals(busy))
                    .map(table -> table.size)
                    .toList();
            List<Table> taken = before.tables.subList(0, frozen.isEmpty() ? 0 : MergePolicy.withFlush(free));
            List<Table> written = frozen.isEmpty() && !before.tables.isEmpty()
                    ? List.of()
                    : List.of(write(frozen, taken, taken.size() == before.tables.size(), checkpoint));
            install(taken, written, checkpoint);
            WriteBuffer kept = !keepsBuffer ? null : frozen.isEmpty() ? before.flushed : frozen.get(0);
            exchange(old -> new Layers(old.buffers.subList(0, 1), kept, old.tables, background));
            charge(bytesOf(kept)
                    - bytesOf(before.flushed)
                    - frozen.stream().mapToLong(WriteBuffer::bytes).sum());
        }
    }

    private static long bytesOf(@Nullable WriteBuffer buffer) {
        return buffer == null ? 0 : buffer.bytes();
    }

    /** Refuses a table that the disk may have no room for. */
    @FunctionalInterface
    public interface SpaceCheck {
        void require(long bytes) throws IOException;
    }

    /**
     * Merges tables if {@link MergePolicy} asks for it.
     *
     * @throws StoreException if a table or the manifest is damaged
     */
    public void merge(boolean eagerly, SpaceCheck space) throws IOException {
        merging.lock();
        try {
            Checkpoint checkpoint;
            Layers before;
            choosing.lock();
            try {
                if (mergesStopped || layers.tables.size() < 2) {
                    return;
                }
                checkpoint = readManifest();
                before = acquireTables();
                newestMerging = before.tables.get(0);
            } finally {
                choosing.unlock();
            }
            try {
                MergePolicy.Size live = new MergePolicy.Size(
                        checkpoint.contents().keys(), checkpoint.contents().dataBytes());
                int count = isSlowedByTombstones()
                        ? before.tables.size()
                        : MergePolicy.toMerge(before.sizes(), live, eagerly);
                if (count > 0) {
                    mergeNewest(count, before, checkpoint, space);
                }
            } finally {
                newestMerging = null;
                before.release(Runnable::run);
            }
        } finally {
            merging.unlock();
        }
    }

    /** If there is no room for so many tables, it still keeps their number down before it throws. */
    private void mergeNewest(int count, Layers before, Checkpoint checkpoint, SpaceCheck space) throws IOException {
        try {
            space.require(Math.min(
                    checkpoint.contents().dataBytes(),
                    MergePolicy.Size.of(before.sizes().subList(0, count)).bytes()));
        } catch (IOException noRoom) {
            if (count > 2 && before.tables.size() > MergePolicy.TABLES_MAX) {
                mergeNewest(count - 1, before, checkpoint, space);
            }
            throw noRoom;
        }
        List<Table> taken = before.tables.subList(0, count);
        install(taken, List.of(write(List.of(), taken, count == before.tables.size(), checkpoint)), null);
    }

    /** A checkpoint is not kept on the heap, because it holds a copy of the sessions. */
    private Checkpoint readManifest() throws IOException {
        try {
            return new StoredState(files.manifest(), (key, record) -> {}).checkpoint();
        } catch (SnapshotCorruptException | NoSuchFileException e) {
            throw new StoreException("The manifest is damaged or missing: " + e.getMessage(), e);
        }
    }

    /** @param isAll whether no older table remains, so that the new one needs no tombstones and has all records of the checkpoint */
    private Table write(List<WriteBuffer> buffers, List<Table> tables, boolean isAll, @Nullable Checkpoint checkpoint)
            throws IOException {
        long keys = buffers.stream().mapToLong(WriteBuffer::keysMax).sum()
                + tables.stream().mapToLong(table -> table.size.entries()).sum();
        try (Layers sources = new Layers(buffers, null, tables, background);
                Table.Writer writer = files.create(isAll ? 0 : keys)) {
            StoreCursor records = new MergedCursor(sources.cursors(FIRST), null, !isAll);
            while (records.next()) {
                if (mergesStopped && buffers.isEmpty()) {
                    throw new CancellationException("The store is closing.");
                }
                writer.add(records.key(), records.record());
            }
            return writer.finish(isAll && checkpoint != null ? checkpoint.recordDigest() : null);
        }
    }

    /** @param newer null if the tables still hold the state of the manifest */
    private void install(List<Table> replaced, List<Table> written, @Nullable Checkpoint newer) throws IOException {
        synchronized (manifest) {
            List<Table> tables = new ArrayList<>(layers.tables);
            tables.addAll(replaced.isEmpty() ? 0 : tables.indexOf(replaced.get(0)), written);
            tables.removeAll(replaced);
            try {
                if (newer != null || hasManifest) {
                    files.writeManifest(newer != null ? newer : readManifest(), tables);
                    hasManifest = true;
                }
            } catch (IOException | RuntimeException e) {
                // Either manifest may be on the disk now. Both are valid, and opening the store again deletes the
                // surplus tables.
                written.forEach(table -> table.store.close());
                throw e instanceof IOException cause ? new UncheckedIOException(cause) : (RuntimeException) e;
            }
            exchange(old -> new Layers(old.buffers, old.flushed, tables, background));
            if (tables.size() == 1 || written.contains(tables.get(tables.size() - 1))) {
                skippedTombstones.reset();
            }
            for (Table table : replaced) {
                replacedLinkedBytes.addAndGet(linked.getOrDefault(table.name(), 0L));
                files.delete(table);
            }
        }
    }

    /** Writes a snapshot that links the tables. Call it after the flush of this checkpoint, and before the next one. */
    public void link(Checkpoint checkpoint, Path snapshot) throws IOException {
        synchronized (manifest) {
            for (Table table : layers.tables) {
                files.linkTo(snapshot, table);
            }
            checkpoint.write(layers.tables, snapshot);
            linked.clear();
            layers.tables.forEach(table -> linked.put(table.name(), table.size.bytes()));
            replacedLinkedBytes.set(0);
        }
    }

    /** Reads all tables, and throws {@link StoreException} if one is damaged. */
    public void scrub() {
        try (Layers current = acquireTables()) {
            for (Table table : current.tables) {
                DigestSum digest = new DigestSum();
                for (StoreCursor cursor = table.store.cursor(FIRST); cursor.next(); ) {
                    if (mergesStopped) {
                        return;
                    }
                    digest.add(cursor.key(), cursor.record());
                }
                Table.requireDigest(digest, table.digest);
            }
        }
    }

    /** Frees the buffer that the last flush has kept. Not while a flush is running. */
    public void dropFlushed() {
        charge(-bytesOf(layers.flushed));
        exchange(old -> new Layers(old.buffers, null, old.tables, background));
    }

    /** Cancels the running merge and all later ones. */
    public void stopMerges() {
        mergesStopped = true;
    }

    /** Leaves the manifest and its tables. No write or flush may be running; readers that have acquired layers can finish. */
    public void close() {
        stopMerges();
        merging.lock();
        try {
            closed = true;
            exchange(old -> new Layers(List.of(), null, List.of(), background));
            charge(-bufferedBytes());
        } finally {
            merging.unlock();
        }
    }

    private void exchange(UnaryOperator<Layers> change) {
        Layers old;
        synchronized (this) {
            old = layers;
            layers = change.apply(old);
        }
        old.release(Runnable::run);
    }

    private static <T> List<T> concat(List<T> first, List<T> second) {
        return Stream.concat(first.stream(), second.stream()).toList();
    }
}
