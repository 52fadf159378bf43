package io.ringkv.server.storage.table;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.Digest;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.BloomFilter;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.Tier;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds a store from a damaged one, which it only reads. It links the intact tables, and writes each damaged one again, with records from
 * another replica in place of the unreadable blocks. Used by one thread.
 *
 * <p>Invariant: a repaired store has exactly the records at the log position of the damaged one. The other replica is at another
 * position, so its records are only a guess, and {@link #tryRepair} accepts them only if the whole store then has the digest in its manifest.
 * The guess is right unless a key in an unreadable block has changed between the two positions.
 */
public final class StoreRepair implements AutoCloseable {
    /** Supplies the records of another replica. */
    @FunctionalInterface
    public interface Source {
        /** Reads the first records of a range, or throws if it has none of them. */
        RecordPage read(KeyRange range) throws IOException;
    }

    private final StoredState stored;
    private final TableFiles target;
    private final Layers original;
    private final Set<Slice> damaged = new HashSet<>();

    /** The tables of each attempt that has failed, so that an equal one is not verified again. */
    private final Set<List<Digest>> rejected = new HashSet<>();

    private final List<KeyRange> holes = new ArrayList<>();
    private final List<Table> written = new ArrayList<>();
    private List<Run> runs = List.of();

    /** Links the tables into the target, which must be empty, and reads them all to find the damage. */
    public StoreRepair(StoredTables from, TableFiles target) throws IOException {
        this.stored = from.stored();
        this.target = target;
        this.original = new Layers(
                List.of(),
                null,
                TableFiles.openAll(
                        stored,
                        name -> StoredTables.orUnreadable(name, each -> target.linkFrom(from.fileOf(each), each))),
                Runnable::run);
        original.runs.stream()
                .flatMap(run -> run.slices().stream())
                .filter(slice -> !Thread.currentThread().isInterrupted() && !isIntact(slice))
                .forEach(damaged::add);
    }

    private static boolean isIntact(Slice slice) {
        try {
            slice.verify();
            return true;
        } catch (StoreException e) {
            return false;
        }
    }

    /** Whether any table has failed its checksums or its digest. */
    public boolean isDamaged() {
        return !damaged.isEmpty();
    }

    /** The key ranges of the unreadable blocks, as far as the last attempt has come. */
    public List<KeyRange> holes() {
        return List.copyOf(holes);
    }

    /**
     * Fills the holes from a source.
     *
     * @return whether the result is the store as it was before the damage
     * @throws IOException if the source or the disk fails
     */
    public boolean tryRepair(Source source) throws IOException {
        rebuild(source, false);
        return rejected.add(written.stream().map(table -> table.digest).toList())
                && count().recordDigest().equals(stored.state().recordDigest());
    }

    /**
     * Fills the holes from a source without proof that its records are the lost ones, and makes the counts and the digest of the state agree
     * with the result. Where the source fails, a key whose newest record is lost is removed, as far as the Bloom filter can tell. If a whole
     * table is unreadable there, its keys keep their older records.
     */
    public void acceptLoss(Source source) throws IOException {
        rebuild(source, true);
        ShardState rest = count();
        stored.state().restoreRecords(rest.recordDigest(), rest.keys(), rest.dataBytes());
        stored.state().restoreInternalCounts(rest.internalCounts());
    }

    /** Goes from the oldest run to the newest, because filling a hole reads the older runs. */
    private void rebuild(Source source, boolean acceptsLoss) throws IOException {
        discardWritten();
        holes.clear();
        List<Run> rebuilt = new ArrayList<>();
        for (int at = original.runs.size() - 1; at >= 0; at--) {
            Run run = original.runs.get(at);
            for (Slice slice : run.slices().stream().filter(damaged::contains).toList()) {
                try (RunWriter writer = new RunWriter(target, stored.state().dataBytes())) {
                    writer.startTable();
                    rewrite(slice, rebuilt, acceptsLoss ? orNothing(source, slice.table()) : source::read, writer);
                    Run replacement = writer.finish();
                    replacement.tables().forEach(written::add);
                    // An empty table lies outside of the slice's range, so it needs a run of its own.
                    if (replacement.tables().allMatch(table -> table.entries == 0)) {
                        rebuilt.add(replacement);
                        run = run.replacing(slice.range(), List.of());
                    } else {
                        run = run.replacing(slice.range(), replacement.slices());
                    }
                }
            }
            rebuilt.add(0, run);
        }
        runs = rebuilt;
    }

    /** Like a {@link Source}, but null leaves the rest of the range to the older runs. */
    private interface Filler {
        @Nullable
        RecordPage read(KeyRange range) throws IOException;
    }

    private static Filler orNothing(Source source, Table table) {
        return range -> {
            try {
                return source.read(range);
            } catch (IOException e) {
                return table.store instanceof StoredTables.Unreadable ? null : new RecordPage(List.of(), range.end());
            }
        };
    }

    private void rewrite(Slice slice, List<Run> older, Filler source, RunWriter writer) throws IOException {
        byte[] from = slice.range().from();
        byte[] end = slice.range().end();
        StoreCursor cursor = null;
        while (KeyRange.isBelow(from, end)) {
            try {
                cursor = cursor == null ? slice.table().store.cursor(from) : cursor;
                if (!cursor.next() || !KeyRange.isBelow(cursor.key(), end)) {
                    return;
                }
            } catch (StoreException e) {
                KeyRange hole = new KeyRange(
                                from, cursor != null && cursor.skipDamage() ? KeyRange.after(cursor.key()) : end)
                        .intersection(slice.range());
                holes.add(hole);
                fill(hole, slice.table(), older, source, writer);
                from = hole.end();
                continue;
            }
            writer.add(cursor.key(), cursor.record());
            from = KeyRange.after(cursor.key());
        }
    }

    /** Writes the source's record, or else a tombstone, for each key that the table may have had. The older runs decide all others. */
    private static void fill(KeyRange hole, Table table, List<Run> older, Filler source, RunWriter writer)
            throws IOException {
        for (KeyRange rest = hole; !rest.isEmpty(); ) {
            RecordPage page = source.read(rest);
            if (page == null) {
                return;
            }
            NavigableMap<byte[], byte[]> entries = new TreeMap<>(Arrays::compareUnsigned);
            page.records().forEach(record -> entries.put(record.getKey(), record.getValue()));
            StoreCursor hidden = Run.records(older, new KeyRange(rest.from(), page.end()));
            for (boolean hasHidden = hidden.next(); hasHidden || !entries.isEmpty(); ) {
                byte[] key = hasHidden && (entries.isEmpty() || KeyRange.isBelow(hidden.key(), entries.firstKey()))
                        ? hidden.key()
                        : entries.firstKey();
                byte[] record = entries.remove(key);
                if (table.mayHave(BloomFilter.hash(key), Tier.DISK)) {
                    writer.add(key, record == null ? ChangeSet.tombstone() : record);
                }
                hasHidden = hasHidden && (!Arrays.equals(key, hidden.key()) || hidden.next());
            }
            rest = new KeyRange(page.end(), rest.end());
        }
    }

    private ShardState count() throws InterruptedIOException {
        ShardState counted = new ShardState();
        for (StoreCursor records = Run.records(runs, KeyRange.ALL); records.next(); ) {
            if (Thread.currentThread().isInterrupted()) {
                throw new InterruptedIOException("The repair was interrupted.");
            }
            counted.countRecord(records.key(), null, records.record());
        }
        return counted;
    }

    /** Writes the result as a linked snapshot. */
    public void writeSnapshot(Path file) throws IOException {
        target.writeSnapshot(stored.checkpoint(), runs, file);
    }

    /** Makes the result the store of the target directory. */
    public void writeManifest() throws IOException {
        target.writeManifest(stored.checkpoint(), runs);
    }

    private void discardWritten() {
        for (Table table : written) {
            table.store.close();
            target.delete(table);
        }
        written.clear();
    }

    /** Leaves the files in the target. Opening the store deletes those that its manifest does not name. */
    @Override
    public void close() {
        written.forEach(table -> table.store.close());
        original.close();
    }
}
