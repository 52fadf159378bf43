package io.ringkv.store.storage.table;

import io.ringkv.shard.DigestSum;
import io.ringkv.store.storage.BackgroundPace;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes entries in ascending order into tables of bounded size. Closing it deletes them, unless it was finished. Not
 * thread-safe.
 */
public final class RunWriter implements AutoCloseable {
    /**
     * A small entry counts as this much, which bounds the entries of a table, and so the heap for building its filter.
     */
    private static final int ENTRY_BYTES_MIN = 128;

    private final TableFiles files;
    private final long liveBytes;
    private final TableFormat format;
    private final List<Table> finished = new ArrayList<>();
    private long writtenBytes;

    private StoreProvider.@Nullable Loader loader;
    private long number;
    private DigestSum digest = new DigestSum();
    private long entries;
    private long obsoleteEntries;
    private long bytes;
    private long room;
    private boolean usesReserve;
    private IntConsumer pace = recordBytes -> {};

    /** @param liveBytes the size of the shard as far as it is known, which sets the size of the tables */
    public RunWriter(TableFiles files, long liveBytes, TableFormat format) {
        this.format = format;
        this.files = files;
        this.liveBytes = liveBytes;
    }

    /** See {@link StoreProvider.Loader#useReserve}. Call it before the first entry. */
    void useReserveIf(boolean freesSpace) {
        usesReserve = freesSpace;
    }

    /** Lets requests go first. Call it before the first entry. */
    public void follow(BackgroundPace background) {
        pace = background.newJob();
    }

    /** Keys must ascend. */
    public void add(byte[] key, byte[] record) throws IOException {
        StoreProvider.Loader current = loader == null || isTableFull() ? startTable() : loader;
        current.add(key, record);
        digest.add(key, record);
        entries++;
        bytes += key.length + record.length;
        room -= Math.max(ENTRY_BYTES_MIN, key.length + record.length);
        pace.accept(key.length + record.length);
    }

    /** Notes that a newer table probably hides the entry that was added last. */
    void markObsolete() {
        obsoleteEntries++;
    }

    /** Whether the next entry would start a further table. */
    public boolean isTableFull() {
        return loader != null && room <= 0;
    }

    boolean isEmpty() {
        return loader == null && finished.isEmpty();
    }

    /** Starts the next table. If no entry follows, the result has an empty table. */
    public StoreProvider.Loader startTable() throws IOException {
        finishTable();
        number = files.nextNumber();
        room = files.policy.tableBytes(Math.max(liveBytes, writtenBytes));
        loader = files.load(number, format);
        if (usesReserve) {
            loader.useReserve();
        }
        return loader;
    }

    private void finishTable() throws IOException {
        if (loader != null) {
            Table table = files.tableOf(number, loader.finish(Table.summary(digest.value(), entries, bytes)));
            table.obsoleteEntries.set(obsoleteEntries);
            finished.add(table);
            writtenBytes += bytes;
            loader = null;
            digest = new DigestSum();
            entries = 0;
            obsoleteEntries = 0;
            bytes = 0;
        }
    }

    /** Makes the tables durable, and hands them to the caller. */
    public Run finish() throws IOException {
        finishTable();
        Run run = Run.of(finished);
        finished.clear();
        return run;
    }

    @Override
    public void close() {
        if (loader != null) {
            loader.abort();
        }
        for (Table table : finished) {
            table.store.close();
            files.delete(table);
        }
    }
}
