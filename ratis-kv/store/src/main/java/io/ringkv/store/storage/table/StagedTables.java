package io.ringkv.store.storage.table;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.rpc.StagedRecords;
import io.ringkv.shard.Digest;
import io.ringkv.shard.ExpiryIndex;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Builds the tables of a restore as a store of their own, which a log entry later adds to the replica's store. Not
 * thread-safe.
 *
 * <p>Invariant: a directory in {@link #beside} is durable, never changes, and has exactly the records whose digest is
 * its name.
 */
public final class StagedTables implements AutoCloseable {
    /** A restore makes at most one run for each file of the backup. Each run keeps a file open. */
    private static final int RUNS_MAX = 4096;

    /** A manifest needs a log position, but this one is never used. */
    private static final Position POSITION = new Position(1, 0);

    /** The replica cannot apply an entry that installs tables, and needs a copy from another replica. */
    public static final class MissingException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        MissingException(String why) {
            super("it lacks the tables of a restore: " + why);
        }
    }

    private final Path directory;
    private final TableFiles files;
    private final ShardMeta meta;

    /** Sorts the expiry index, which has another order than the users' keys. */
    private final StoreBuilder index;

    private final RunWriter writer;
    private final List<Run> runs = new ArrayList<>();
    private byte[] lastKey = {};

    /** @param directory a new one, on the file system of the replica's store */
    public StagedTables(Path directory, StoreProvider stores, long tableBytesMax, ShardMeta meta) throws IOException {
        this.directory = directory;
        this.files = new TableFiles(directory, stores, ReadCache.OFF, tableBytesMax);
        this.meta = meta;
        this.index = new StoreBuilder(files, meta, POSITION);
        this.writer = index.store().newInitialRun(0, meta.level());
        index.setMergeStepsPerFlush(Integer.MAX_VALUE);
    }

    /** Where finished tables are kept for the store in this directory. */
    public static Path beside(Path storeDirectory) {
        return storeDirectory.resolveSibling("staged");
    }

    private static Path directoryOf(StagedRecords records, Path storeDirectory) {
        return beside(storeDirectory).resolve(new Digest(records.getDigestHigh(), records.getDigestLow()).toString());
    }

    /** Adds the record of a user's key. A key that is not above the previous one starts another run. */
    public void add(byte[] key, byte[] record) throws IOException {
        if (!KeyRange.isBelow(lastKey, key)) {
            runs.add(writer.finish());
        }
        if (!runs.isEmpty()) {
            requireNew(key);
        }
        writer.add(key, record);
        lastKey = key;
        byte[] entry = ExpiryIndex.entryOf(key, record);
        if (entry != null) {
            index.replace(entry, null, ExpiryIndex.present());
        }
    }

    /** The digest would count both records of a key. */
    private void requireNew(byte[] key) {
        if (runs.size() >= RUNS_MAX) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "The keys are in more than " + RUNS_MAX + " ascending sequences");
        }
        long hash = BloomFilter.hash(key);
        for (Run run : runs) {
            Table table = run.tableThatMayHave(key, hash, Tier.DISK);
            if (table != null && table.store.get(key) != null) {
                throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "The backup has a key twice");
            }
        }
    }

    /** Writes the buffered entries of the expiry index if they take more heap than this. */
    public void flushAbove(long bytes) throws IOException {
        index.flushAbove(bytes);
    }

    /** Makes the tables durable, and moves them {@link #beside} a store. There must be a record. */
    public StagedRecords finish(Path storeDirectory) throws IOException {
        runs.add(writer.finish());
        flushAbove(0);
        ShardState all = new ShardState();
        all.setMeta(meta);
        all.countStaged(describe(index.state()));
        for (Table table : Run.tablesOf(runs)) {
            all.restoreRecords(
                    all.recordDigest().plus(table.digest), all.keys() + table.entries, all.dataBytes() + table.bytes);
        }
        List<Run> added = List.copyOf(runs);
        runs.clear();
        index.store().addRuns(added, Checkpoint.of(all, POSITION, new byte[0]));
        StagedRecords records = describe(all);
        Path target = directoryOf(records, storeDirectory);
        if (!TableFiles.exists(TableFiles.manifestIn(target))) {
            DurableFiles.deleteTree(target);
            DurableFiles.createDirectories(beside(storeDirectory));
            DurableFiles.move(directory, target);
        }
        return records;
    }

    private static StagedRecords describe(ShardState state) {
        return StagedRecords.newBuilder()
                .setDigestHigh(state.recordDigest().high())
                .setDigestLow(state.recordDigest().low())
                .setKeys(state.keys() - state.internalCounts().records())
                .setIndexEntries(state.internalCounts().indexEntries())
                .setBytes(state.dataBytes())
                .build();
    }

    /**
     * Adds finished tables to the store beside them. All its buffers must have been flushed and dropped, and no flush
     * may run.
     *
     * @param checkpoint the state with their records
     * @throws MissingException if they are missing or damaged
     */
    public static void install(StagedRecords records, LayeredStore store, Checkpoint checkpoint) throws IOException {
        store.addRuns(link(records, store.directory(), store.files), checkpoint);
        store.counters.countInstall();
    }

    private static List<Run> link(StagedRecords records, Path storeDirectory, TableFiles files) throws IOException {
        Path staged = directoryOf(records, storeDirectory);
        Path manifest = TableFiles.manifestIn(staged);
        try {
            StoredState stored = TableFiles.exists(manifest) ? new StoredState(manifest, (key, record) -> {}) : null;
            if (stored == null || !describe(stored.state()).equals(records)) {
                throw new MissingException("they are not in " + staged);
            }
            return TableFiles.openAll(stored, name -> files.linkFrom(TableFiles.tableIn(staged, name.number()), name));
        } catch (IOException | StoreException e) {
            DiskError.requireDamage(e);
            throw new MissingException(String.valueOf(e.getMessage()));
        }
    }

    /** Deletes the tables unless they were finished. */
    @Override
    public void close() throws IOException {
        writer.close();
        Run.tablesOf(runs).forEach(table -> table.store.close());
        index.close();
        DurableFiles.deleteTree(directory);
    }
}
