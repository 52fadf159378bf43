package io.ringkv.store.storage.repair;

import io.ringkv.shard.DigestSum;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.buffer.MergedCursor;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.KeyRangeSet;
import io.ringkv.store.storage.table.Layers;
import io.ringkv.store.storage.table.RecordPage;
import io.ringkv.store.storage.table.Run;
import io.ringkv.store.storage.table.Slice;
import io.ringkv.store.storage.table.StoreLayout;
import io.ringkv.store.storage.table.StoredTables;
import io.ringkv.store.storage.table.Table;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The open tables of a manifest, which may be damaged. They stay readable if their files are deleted. Not thread-safe.
 *
 * <p>Invariant: every record that it returns is the one at its log position. It leaves out a record that a damaged
 * block may have replaced.
 */
public final class StoreCopy implements RepairSource, AutoCloseable {
    final Layers layers;
    private final long index;
    private final byte[] manifest;

    /** The damage that reads have met, by the id of its run. */
    private final Map<Run.Id, KeyRangeSet> damage = new HashMap<>();

    StoreCopy(StoredTables from, TableFiles.Opener opener) throws IOException {
        this.index = from.stored().header().position().index();
        this.manifest = from.manifest();
        this.layers = new Layers(
                List.of(),
                null,
                TableFiles.openAll(from.stored(), name -> StoredTables.orUnreadable(name, opener)),
                Runnable::run);
    }

    /** Opens the tables where they are. */
    public static StoreCopy open(StoredTables from, StoreProvider stores) throws IOException {
        return new StoreCopy(from, name -> TableFiles.open(from.fileOf(name), name, stores, ReadCache.OFF));
    }

    /** Opens the tables of a manifest for a moment. */
    public static StoreLayout layoutOf(StoredTables manifest, StoreProvider stores) throws IOException {
        try (StoreCopy copy = open(manifest, stores)) {
            return new StoreLayout(copy.layers.runs, manifest.stored().state().dataBytes());
        }
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public byte[] manifest() {
        return manifest;
    }

    private KeyRangeSet damageOf(Run run) {
        return damage.computeIfAbsent(run.id(), id -> new KeyRangeSet());
    }

    StoreCursor entries(Run run, KeyRange range) {
        return new ReadableEntries(run, range, damageOf(run)::add);
    }

    /** The damage that reads have met in a range. */
    List<KeyRange> holes(KeyRange range) {
        return KeyRangeSet.of(layers.runs.stream()
                        .flatMap(run -> damageOf(run).within(range).stream())
                        .toList())
                .list();
    }

    private StoreCursor records(KeyRange range) {
        return new MergedCursor(
                layers.runs.stream().map(run -> entries(run, range)).toList(), null, false);
    }

    @Override
    public RecordPage read(KeyRange range) {
        RecordPage page = RecordPage.read(records(range), range);
        List<KeyRange> holes = holes(new KeyRange(range.from(), page.end()));
        return holes.isEmpty()
                ? page
                : new RecordPage(
                        page.records().stream()
                                .filter(record -> tableThatLost(record.getKey()) == null)
                                .toList(),
                        page.end(),
                        holes);
    }

    /**
     * The table whose damage may hide the newest entry of a key; null if there is none. A read must have passed the
     * key.
     */
    @Nullable
    Table tableThatLost(byte[] key) {
        for (Run run : layers.runs) {
            Table table = run.overlapping(KeyRange.of(key))
                    .map(Slice::table)
                    .findFirst()
                    .orElse(null);
            if (table != null && mayHave(table, key)) {
                if (damageOf(run).contains(key)) {
                    return table;
                } else if (table.store.get(key) != null) {
                    return null;
                }
            }
        }
        return null;
    }

    private static boolean mayHave(Table table, byte[] key) {
        try {
            return table.mayHave(BloomFilter.hash(key), Tier.DISK);
        } catch (StoreException damagedFilter) {
            return true;
        }
    }

    @Override
    public List<Long> digests(List<byte[]> bounds) {
        List<Long> digests = new ArrayList<>();
        for (int at = 1; at < bounds.size(); at++) {
            KeyRange range = new KeyRange(bounds.get(at - 1), bounds.get(at));
            StoreCursor records = records(range);
            long digest = Chunk.read(records, range.end()).digest();
            digests.add(records.next() || !holes(range).isEmpty() ? 0 : digest);
        }
        return digests;
    }

    /** The next {@link #COMPARED_BYTES} of a cursor's records. Their digest is never 0. */
    record Chunk(byte[] end, long digest) {
        static Chunk read(StoreCursor records, byte[] end) {
            DigestSum sum = new DigestSum();
            long bytes = 0;
            while (bytes < COMPARED_BYTES && records.next()) {
                sum.add(records.key(), records.record());
                bytes += records.key().length + records.record().length;
            }
            return new Chunk(
                    bytes < COMPARED_BYTES ? end : KeyRange.after(records.key()),
                    sum.value().low() | 1);
        }
    }

    @Override
    public void close() {
        layers.close();
    }
}
