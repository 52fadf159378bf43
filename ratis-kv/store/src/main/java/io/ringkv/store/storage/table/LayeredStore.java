package io.ringkv.store.storage.table;

import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.Digest;
import io.ringkv.shard.DigestSum;
import io.ringkv.shard.RecordSource;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.buffer.MergedCursor;
import io.ringkv.store.storage.buffer.WriteBuffer;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.snapshot.TableList;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The records of a replica. Writes go to a buffer, a flush turns frozen buffers into a new {@link Run} of tables, and
 * the {@link Merger} rewrites runs. One thread writes and freezes, one flushes and one merges at a time, and any number
 * read.
 *
 * <p>Invariant: the tables that the manifest names hold exactly the records at its log position. A table is durable
 * before the manifest names it, the manifest is replaced atomically, and a table is deleted only afterwards. So a crash
 * loses only buffers, whose entries are in the log.
 */
public final class LayeredStore implements RecordSource {
    final StoreCounters counters;
    final TableFiles files;
    private final LongConsumer memory;
    private final Executor background;
    private final EmptyRanges emptyRanges = new EmptyRanges();
    private final AtomicLong bufferedBytes = new AtomicLong();

    /** The tables of the last linked snapshot. Guarded by {@link #manifest}. */
    private final Set<TableList.Name> linked = new HashSet<>();

    private final AtomicLong replacedLinkedBytes = new AtomicLong();

    /** After a restart, it is not known which tables of the last snapshot the store has replaced. */
    private volatile boolean snapshotMayHoldReplacedTables;

    /** Held while the runs and the manifest change. This object's monitor guards only the exchange of the layers. */
    private final Object manifest = new Object();

    /** What merges need to know about the state in the manifest; null while there is no manifest. */
    private volatile @Nullable Summary summary;

    /**
     * Set when writing the manifest has failed, so that either the old or the new one may be on the disk. Both are
     * valid. But a later merge would take its log position from that file and its tables from memory, and could pair a
     * new position with old tables.
     */
    private @Nullable UncheckedIOException manifestFailure;

    /**
     * The highest size of the data, but no more than the tables have had at any time since. See
     * {@link MergePolicy#isBehind}.
     */
    private volatile long peakLiveBytes;

    private volatile Layers layers;
    private volatile boolean closed;

    private record Summary(long liveBytes, Digest recordDigest, MergePolicy policy) {}

    private Summary summaryOf(Checkpoint checkpoint) {
        return new Summary(checkpoint.contents().dataBytes(), checkpoint.recordDigest(), files.policyAt(checkpoint));
    }

    /** The tables of the manifest, and the size and digest of their records. */
    record Flushed(Layers layers, long liveBytes, Digest recordDigest, MergePolicy policy) {}

    /**
     * Creates an empty store.
     *
     * @param memory told by how much the heap of the buffers grows or shrinks
     * @param background closes tables for readers, which may be event loops
     */
    public LayeredStore(TableFiles files, LongConsumer memory, Executor background) {
        this(files, memory, background, new StoreCounters());
    }

    /** Creates an empty store whose work counts towards the metrics of a server. */
    public LayeredStore(TableFiles files, LongConsumer memory, Executor background, StoreCounters counters) {
        this.counters = counters;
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

    /** Opens the tables of the manifest in this store's directory, before the first write. */
    public void open(StoredState stored) throws IOException {
        start(TableFiles.openAll(stored, files::open));
        summary = summaryOf(stored.checkpoint());
        peakLiveBytes = stored.checkpoint().contents().dataBytes();
        snapshotMayHoldReplacedTables = true;
    }

    /** Links and opens the tables of a snapshot, before the first write. */
    public void openLinked(StoredState stored, Path snapshot) throws IOException {
        start(TableFiles.openAll(stored, name -> files.linkFrom(TableFiles.partOf(snapshot, name), name)));
    }

    /**
     * Starts tables for records that bypass the buffer.
     *
     * @param liveBytes the size of the shard as far as it is known, which sets the size of the tables
     * @param level the shard's feature level, which sets their format
     */
    public RunWriter newInitialRun(long liveBytes, int level) {
        return new RunWriter(files, liveBytes, TableFormat.at(level));
    }

    /**
     * Adds the tables of {@link #newInitialRun} to the oldest run, while the store is being built. Their keys must be
     * above all that it has, and a flush must precede the next merge.
     */
    public void addInitialRun(RunWriter writer) throws IOException {
        Run added = writer.finish();
        List<Run> runs = new ArrayList<>(layers.runs);
        Run oldest = runs.isEmpty() ? Run.of(List.of()) : runs.remove(runs.size() - 1);
        runs.add(new Run(oldest.id(), concat(oldest.slices(), added.slices())));
        exchange(old -> new Layers(old.buffers, null, List.copyOf(runs), background));
    }

    /** Any of these tables may be part of a snapshot. */
    private void start(List<Run> runs) {
        exchange(old -> new Layers(old.buffers, null, runs, background));
        layers.tables.forEach(table -> linked.add(table.name()));
    }

    void addRuns(List<Run> added, Checkpoint checkpoint) {
        install(Run.tablesOf(added), runs -> concat(added, runs), checkpoint);
        emptyRanges.clear();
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
            return new Layers(List.of(), null, current.runs, background);
        }
    }

    /** Like {@link #acquireTables}. Without a manifest, the result has no tables. */
    Flushed acquireFlushed() {
        synchronized (manifest) {
            Summary state = summary;
            return state == null
                    ? new Flushed(
                            new Layers(List.of(), null, List.of(), background),
                            0,
                            new DigestSum().value(),
                            files.policy)
                    : new Flushed(acquireTables(), state.liveBytes, state.recordDigest, state.policy);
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

    /** Whether {@link #get} may have to wait for the disk. */
    public boolean mayWaitFor(byte[] key) {
        try (Layers current = acquire()) {
            return current.tryGet(key, false, Tier.PAGE_CACHE) == null;
        }
    }

    @Override
    public void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
        try (Layers current = acquire()) {
            StoreCursor cursor = cursor(current, new KeyRange(from, end));
            while (cursor.next()) {
                if (!visitor.test(cursor.key(), cursor.record())) {
                    return;
                }
            }
        }
    }

    /**
     * A cursor over the records in layers of this store. It jumps over ranges that are known to be empty in the newest
     * state.
     */
    public StoreCursor cursor(Layers acquired, KeyRange range) {
        return cursor(acquired, range, false);
    }

    /** The same in either direction. */
    public StoreCursor cursor(Layers acquired, KeyRange range, boolean reverse) {
        return new RecordCursor(acquired, range, reverse, emptyRanges, () -> {
            List<WriteBuffer> newest = layers.buffers;
            return !newest.isEmpty() && acquired.buffers.contains(newest.get(0));
        });
    }

    /**
     * Writes a record or tombstone. A key that never left the buffer needs no tombstone, which scans would have to
     * skip.
     */
    public void put(byte[] key, byte[] record) {
        WriteBuffer buffer = layers.buffers.get(0);
        if (!ChangeSet.isTombstone(record)) {
            buffer.put(key, record);
            emptyRanges.notePut(key);
        } else if (buffer.get(key) != null && get(key, 1) == null) {
            buffer.remove(key);
        } else {
            buffer.put(key, record);
        }
    }

    /** The heap of the buffers that are in no table yet. */
    public long unflushedBytes() {
        return layers.buffers.stream().mapToLong(WriteBuffer::bytes).sum();
    }

    /** The heap of all buffers. */
    public long bufferedBytes() {
        return bufferedBytes.get();
    }

    /** The size of the tables that only the last linked snapshot still uses; at least 1 if there may be any. */
    public long replacedLinkedBytes() {
        return Math.max(replacedLinkedBytes.get(), snapshotMayHoldReplacedTables ? 1 : 0);
    }

    public int tableCount() {
        return layers.tables.size();
    }

    public boolean hasHardLinks() {
        return files.hasHardLinks;
    }

    /**
     * Whether merges have fallen so far behind that writers must slow down. Never below feature level 4, whose merges
     * are long.
     */
    public boolean areMergesBehind() {
        Summary state = summary;
        return state != null && state.policy.isBehind(layers.runs, Math.max(peakLiveBytes, state.liveBytes));
    }

    /** Whether the tables hold more garbage than is left even on a full disk. */
    public boolean isWasteful() {
        Summary state = summary;
        return state != null && state.policy.isWasteful(new MergePolicy.Layout(layers.runs, state.liveBytes, true));
    }

    /** See {@link MergePolicy#isStalled}. */
    public boolean isStalled() {
        Summary state = summary;
        return state != null && state.policy.isStalled(layers.runs);
    }

    /** The sizes of the tables, for metrics. */
    public StoreLayout layout() {
        Summary state = summary;
        return new StoreLayout(layers.runs, state == null ? 0 : state.liveBytes);
    }

    /** Names the store in logs. */
    public Path directory() {
        return files.manifest().resolveSibling("");
    }

    /** See {@link MergePolicy#writeDelayNanos}. */
    public long writeDelayNanos(int entryBytes, long stepNanos) {
        Summary state = summary;
        return files.policy.writeDelayNanos(entryBytes, stepNanos, state == null ? 0 : state.liveBytes);
    }

    /** Whether so much has been deleted since the last flush that a flush and a merge would free considerable space. */
    public boolean hasShrunkTo(long liveBytes, boolean eagerly) {
        Summary state = summary;
        return state != null && files.policy.hasShrunk(state.liveBytes, liveBytes, eagerly);
    }

    /**
     * Sets the records so far aside for a flush.
     *
     * @return the buffer that takes the later writes
     */
    public WriteBuffer freeze() {
        if (layers.buffers.get(0).bytes() > 0) {
            exchange(old -> new Layers(concat(List.of(newBuffer()), old.buffers), old.flushed, old.runs, background));
        }
        return layers.buffers.get(0);
    }

    /** Flushes all frozen buffers, given the state at the last freeze. */
    public void flush(Checkpoint checkpoint, boolean keepsBuffer) throws IOException {
        flush(checkpoint, layers.buffers.get(0), keepsBuffer, false);
    }

    /**
     * Writes the frozen buffers to a new run. After an {@link IOException} they are still there for the next flush.
     *
     * @param checkpoint the state at a freeze; no later one may have been flushed
     * @param later the result of that freeze
     * @param keepsBuffer whether the newest of them stays on the heap for lookups
     * @param freesLog whether the log of these buffers is deleted next. Such a flush may use the reserve of the disk,
     *     and so may one of a state that has not grown, because deletions free no space without it
     * @throws StoreException if a table is damaged
     */
    public void flush(Checkpoint checkpoint, WriteBuffer later, boolean keepsBuffer, boolean freesLog)
            throws IOException {
        try (Layers before = acquire();
                RunWriter writer = new RunWriter(files, checkpoint.contents().dataBytes(), checkpoint.tableFormat())) {
            List<WriteBuffer> frozen = before.buffers.subList(before.buffers.indexOf(later) + 1, before.buffers.size());
            Summary flushed = summary;
            writer.useReserveIf(freesLog
                    || (flushed != null
                            && !files.policy.hasGrown(
                                    flushed.liveBytes, checkpoint.contents().dataBytes())));
            writer.follow(counters.pace());
            write(frozen, before.runs, writer);
            if (writer.isEmpty() && before.tables.isEmpty()) {
                // A manifest names at least one table.
                writer.startTable();
            }
            Run written = writer.finish();
            List<Run> added = written.slices().isEmpty() ? List.of() : List.of(written);
            install(Run.tablesOf(added), runs -> concat(added, runs), checkpoint);
            counters.countFlush(Run.bytesOf(added));
            WriteBuffer kept = !keepsBuffer ? null : frozen.isEmpty() ? before.flushed : frozen.get(0);
            exchange(old ->
                    new Layers(old.buffers.subList(0, old.buffers.indexOf(later) + 1), kept, old.runs, background));
            charge(bytesOf(kept)
                    - bytesOf(before.flushed)
                    - frozen.stream().mapToLong(WriteBuffer::bytes).sum());
        }
    }

    private static long bytesOf(@Nullable WriteBuffer buffer) {
        return buffer == null ? 0 : buffer.bytes();
    }

    /** The filters tell which table each entry makes obsolete, and which tombstones have nothing to hide. */
    private static void write(List<WriteBuffer> buffers, List<Run> older, RunWriter writer) throws IOException {
        StoreCursor entries = new MergedCursor(
                buffers.stream()
                        .map(buffer -> buffer.cursor(KeyRange.ALL.from()))
                        .toList(),
                null,
                true);
        while (entries.next()) {
            Table hidden = Run.newestThatMayHave(older, entries.key(), BloomFilter.hash(entries.key()));
            if (hidden != null) {
                hidden.obsoleteEntries.incrementAndGet();
            }
            if (hidden != null || !ChangeSet.isTombstone(entries.record())) {
                writer.add(entries.key(), entries.record());
            }
        }
    }

    /** A checkpoint is not kept on the heap, because it holds a copy of the sessions. */
    private Checkpoint readManifest() throws IOException {
        try {
            return new StoredState(files.manifest(), (key, record) -> {}).checkpoint();
        } catch (SnapshotCorruptException | NoSuchFileException e) {
            throw new StoreException("The manifest is damaged or missing: " + e.getMessage(), e);
        }
    }

    /** Arranges the same slices in other runs. The manifest stays valid. */
    void regroup(UnaryOperator<List<Run>> change) {
        synchronized (manifest) {
            List<Run> runs = change.apply(layers.runs);
            if (runs.size() != layers.runs.size()) {
                exchange(old -> new Layers(old.buffers, old.flushed, runs, background));
            }
        }
    }

    /** Replaces the runs by others that hold the same records. */
    void install(Run written, UnaryOperator<List<Run>> change) {
        install(written.tables().toList(), change, null);
    }

    /**
     * @param written the new tables, which are closed if this fails
     * @param newer null if the runs still hold the state of the manifest
     */
    private void install(List<Table> written, UnaryOperator<List<Run>> change, @Nullable Checkpoint newer) {
        synchronized (manifest) {
            List<Run> runs = change.apply(layers.runs);
            try {
                writeManifest(runs, newer);
            } catch (RuntimeException e) {
                // Opening the store again deletes the tables that its manifest does not name.
                written.forEach(table -> table.store.close());
                throw e;
            }
            Set<Table> replaced = new HashSet<>(layers.tables);
            exchange(old -> new Layers(old.buffers, old.flushed, runs, background));
            layers.tables.forEach(replaced::remove);
            for (Table table : replaced) {
                replacedLinkedBytes.addAndGet(linked.contains(table.name()) ? table.bytes : 0);
                files.delete(table);
            }
        }
    }

    private void writeManifest(List<Run> runs, @Nullable Checkpoint newer) {
        try {
            if (manifestFailure == null) {
                Checkpoint checkpoint = newer != null ? newer : readManifest();
                files.writeManifest(checkpoint, runs);
                summary = summaryOf(checkpoint);
                peakLiveBytes = Math.max(checkpoint.contents().dataBytes(), Math.min(peakLiveBytes, Run.bytesOf(runs)));
            }
        } catch (IOException e) {
            manifestFailure = new UncheckedIOException(e);
        }
        if (manifestFailure != null) {
            throw manifestFailure;
        }
    }

    /** Writes a snapshot that links the tables. Call it after the flush of this checkpoint, and before the next one. */
    public void link(Checkpoint checkpoint, Path snapshot) throws IOException {
        synchronized (manifest) {
            SnapshotTables.link(files, checkpoint, layers.runs, snapshot);
            forgetLinkedTables();
            layers.tables.forEach(table -> linked.add(table.name()));
        }
    }

    /**
     * Writes a spare snapshot from the {@linkplain #acquireTables tables} of this checkpoint. Flushes and merges may go
     * on meanwhile.
     */
    public void writeSpare(Checkpoint checkpoint, Layers tables, Path snapshot, BooleanSupplier isCancelled)
            throws IOException {
        SnapshotTables.writeSpare(
                files, checkpoint, tables.cursor(KeyRange.ALL), snapshot, isCancelled, counters.pace());
        forgetLinkedTables();
    }

    private void forgetLinkedTables() {
        synchronized (manifest) {
            linked.clear();
            replacedLinkedBytes.set(0);
            snapshotMayHoldReplacedTables = false;
        }
    }

    /** The state at a {@linkplain #freeze freeze}, and the buffer that has the writes after it. */
    public record Frozen(Checkpoint checkpoint, WriteBuffer later) {
        public long index() {
            return checkpoint.position().index();
        }
    }

    /** A table that was found intact, and the size of its records. */
    public record Scrubbed(long number, long bytes) {}

    /**
     * {@linkplain TableFiles#scrub Scrubs} the table with the highest number below this one. Returns null if there is
     * none.
     */
    public @Nullable Scrubbed scrubBelow(long number) throws IOException {
        Table table = layers.tables.stream()
                .filter(each -> each.name().number() < number)
                .max(Comparator.comparingLong(each -> each.name().number()))
                .orElse(null);
        if (table == null) {
            return null;
        }
        try {
            files.scrub(table);
        } catch (StoreException e) {
            // A merge may have deleted it meanwhile.
            if (layers.tables.contains(table)) {
                throw e;
            }
        }
        return new Scrubbed(table.name().number(), table.bytes);
    }

    /** Frees the buffer that the last flush has kept. Not while a flush is running. */
    public void dropFlushed() {
        charge(-bytesOf(layers.flushed));
        exchange(old -> new Layers(old.buffers, null, old.runs, background));
    }

    /**
     * Leaves the manifest and its tables. No write, flush or merge may be running; readers that have acquired layers
     * can finish.
     */
    public void close() {

        closed = true;
        exchange(old -> new Layers(List.of(), null, List.of(), background));
        charge(-bufferedBytes());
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
