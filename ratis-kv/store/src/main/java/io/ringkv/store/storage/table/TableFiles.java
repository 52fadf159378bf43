package io.ringkv.store.storage.table;

import io.ringkv.common.FeatureLevel;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.file.SnapshotParts;
import io.ringkv.shard.DigestSum;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.snapshot.TableList;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of one replica's store: the tables {@code store-N} and the file {@code manifest}. It lies outside of
 * Raft's directories, which installing a snapshot replaces. A snapshot shares tables with it through hard links.
 * Thread-safe.
 */
public final class TableFiles {
    private static final Logger LOG = LoggerFactory.getLogger(TableFiles.class);

    /** The largest table. It bounds one step of a merge, and what a copy repeats after a break. */
    public static final long TABLE_BYTES_MAX = 64L << 20;

    /** The policy of the highest feature level. The sizes of tables are the same at all levels. */
    final MergePolicy policy;

    final long tableBytesMax;
    private final Path directory;
    private final StoreProvider stores;
    private final ReadCache cache;
    private final AtomicLong lastNumber = new AtomicLong();

    /** False once a table had to be copied instead of linked. */
    volatile boolean hasHardLinks = true;

    /** Creates the directory if it is missing. */
    public TableFiles(Path directory, StoreProvider stores, ReadCache cache) throws IOException {
        this(directory, stores, cache, TABLE_BYTES_MAX);
    }

    /** With smaller tables, for tests. */
    public TableFiles(Path directory, StoreProvider stores, ReadCache cache, long tableBytesMax) throws IOException {
        DurableFiles.createDirectories(directory);
        this.policy = new MergePolicy(tableBytesMax, TableFormat.at(FeatureLevel.HIGHEST));
        this.tableBytesMax = tableBytesMax;
        this.directory = directory;
        this.stores = stores;
        this.cache = cache;
    }

    /** The manifest of the store in a directory. */
    public static Path manifestIn(Path directory) {
        return directory.resolve("manifest");
    }

    public Path manifest() {
        return manifestIn(directory);
    }

    Path fileOf(long number) {
        return tableIn(directory, number);
    }

    public static Path tableIn(Path directory, long number) {
        return directory.resolve("store-" + number);
    }

    static Path partOf(Path snapshot, TableList.Name table) {
        return SnapshotParts.of(snapshot, table.fingerprint());
    }

    /** Another directory with the same settings, and no read cache. */
    TableFiles uncachedIn(Path other) throws IOException {
        return new TableFiles(other, stores, ReadCache.OFF, tableBytesMax);
    }

    MergePolicy policyAt(Checkpoint checkpoint) {
        return new MergePolicy(tableBytesMax, checkpoint.tableFormat());
    }

    long nextNumber() {
        return lastNumber.incrementAndGet();
    }

    StoreProvider.Loader load(long number, TableFormat format) throws IOException {
        return stores.load(fileOf(number), format);
    }

    Table tableOf(long number, ShardStore store) {
        try {
            return new Table(number, store, cache);
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /** Opens one of the tables that a manifest names. */
    @FunctionalInterface
    public interface Opener {
        Table open(TableList.Name name) throws IOException;
    }

    /** Opens all tables of a manifest, or none. */
    public static List<Run> openAll(StoredState stored, Opener opener) throws IOException {
        List<Table> tables = new ArrayList<>();
        try {
            for (TableList.Name name : stored.tables()) {
                tables.add(opener.open(name));
            }
            return stored.runs(tables);
        } catch (IOException | RuntimeException e) {
            tables.forEach(table -> table.store.close());
            throw e;
        }
    }

    Table open(TableList.Name name) throws IOException {
        lastNumber.accumulateAndGet(name.number(), Math::max);
        return open(fileOf(name.number()), name, stores, cache);
    }

    public static Table open(Path file, TableList.Name name, StoreProvider stores, ReadCache cache) throws IOException {
        if (Files.notExists(file)) {
            throw new StoreException("The table " + file + " is missing");
        }
        ShardStore store = stores.open(file);
        try {
            Table table = new Table(name.number(), store, cache);
            if (!table.name().equals(name)) {
                throw new StoreException(file + " is not the table that the manifest names");
            }
            return table;
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
    }

    /**
     * Reads the whole file of a table from the disk.
     *
     * @throws StoreException if it is damaged
     * @throws IOException if that cannot be told now
     */
    public void scrub(Table table) throws IOException {
        Path file = fileOf(table.name().number());
        try {
            ShardStore store = stores.openUncached(file);
            try {
                DigestSum digest = new DigestSum();
                for (StoreCursor cursor = store.cursor(KeyRange.ALL.from()); cursor.next(); ) {
                    digest.add(cursor.key(), cursor.record());
                }
                Table.requireDigest(digest.value(), table.digest);
                store.verifyRest();
            } finally {
                store.close();
            }
        } catch (NoSuchFileException e) {
            throw new StoreException("The table " + file + " is missing", e);
        } catch (IOException | StoreException e) {
            DiskError.requireDamage(e);
            throw new StoreException(String.valueOf(e.getMessage()), e);
        }
    }

    /** Gives a table of a snapshot or another store a name in this directory, and opens it. */
    public Table linkFrom(Path file, TableList.Name table) throws IOException {
        long number = nextNumber();
        link(fileOf(number), file);
        return open(new TableList.Name(number, table.fingerprint()));
    }

    /** Creates a hard link, or a copy if the file system has no links. */
    void link(Path link, Path existing) throws IOException {
        Files.deleteIfExists(link);
        try {
            Files.createLink(link, existing);
        } catch (NoSuchFileException e) {
            throw new StoreException("The table " + existing + " cannot be linked as " + link, e);
        } catch (FileSystemException | UnsupportedOperationException noHardLinks) {
            if (DiskError.namedIn(noHardLinks) != null) {
                throw noHardLinks;
            }
            try (InputStream contents = Files.newInputStream(existing)) {
                Files.copy(contents, link);
            }
            DurableFiles.forceTree(link);
            if (hasHardLinks) {
                LOG.info("event=hard-links-unavailable store={} cause=\"{}\"", directory, noHardLinks.toString());
            }
            hasHardLinks = false;
        }
    }

    /** Reads all records in the tables of a snapshot, if it has any, and compares them with its digest. */
    public static void verify(Path snapshot, StoredState stored, StoreProvider stores) throws IOException {
        verify(snapshot, stored, stores, (key, record) -> {});
    }

    /** The same, and passes the records on, in order. */
    public static void verify(
            Path snapshot, StoredState stored, StoreProvider stores, BiConsumer<byte[], byte[]> records)
            throws IOException {
        if (stored.tables().isEmpty()) {
            return;
        }
        try (Layers layers = new Layers(
                List.of(),
                null,
                openAll(stored, name -> open(partOf(snapshot, name), name, stores, ReadCache.OFF)),
                Runnable::run)) {
            DigestSum digest = new DigestSum();
            for (StoreCursor cursor = layers.cursor(KeyRange.ALL); cursor.next(); ) {
                records.accept(cursor.key(), cursor.record());
                digest.add(cursor.key(), cursor.record());
            }
            Table.requireDigest(digest.value(), stored.state().recordDigest());
        } catch (StoreException e) {
            // A read error may pass, so it does not condemn the snapshot.
            throw DiskError.of(e) != DiskError.CORRUPT
                    ? new IOException(e.getMessage(), e)
                    : new SnapshotCorruptException(snapshot, String.valueOf(e.getMessage()));
        }
    }

    /** The names of the tables become durable first. */
    public void writeManifest(Checkpoint checkpoint, List<Run> runs) throws IOException {
        DurableFiles.forceDirectory(directory);
        checkpoint.write(runs, Table::name, manifest());
    }

    /**
     * Readers may go on: the space is freed when the table is closed. If this fails, the next start deletes the file.
     */
    public void delete(Table table) {
        Path file = fileOf(table.name().number());
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            LOG.warn("event=table-not-deleted file={} cause=\"{}\"", file, e.toString());
        }
    }

    /** Where a store is kept after it was found damaged, until its replica has an intact one again. */
    public static Path damagedOf(Path directory) {
        return directory.resolveSibling(directory.getFileName() + ".damaged");
    }

    /** Where a store is kept that does not fit its replica's log, until the replica has another one. */
    public static Path refusedOf(Path directory) {
        return directory.resolveSibling(directory.getFileName() + ".refused");
    }

    /**
     * Empties the directory, and keeps its files as {@link #damagedOf}, unless that has those of an earlier failure.
     */
    public void setAside() throws IOException {
        moveTo(damagedOf(directory));
    }

    /** Like {@link #setAside}, with {@link #refusedOf}. */
    public void refuse() throws IOException {
        moveTo(refusedOf(directory));
    }

    private void moveTo(Path kept) throws IOException {
        if (exists(manifest()) && !exists(manifestIn(kept))) {
            DurableFiles.deleteTree(kept);
            DurableFiles.move(directory, kept);
            DurableFiles.createDirectories(directory);
        }
        retain(List.of());
    }

    /** Unlike {@link Files#exists}, it does not take an error for a missing file. */
    public static boolean exists(Path file) throws IOException {
        try {
            file.getFileSystem().provider().checkAccess(file);
            return true;
        } catch (NoSuchFileException e) {
            return false;
        }
    }

    /** Deletes all files but these tables and their manifest. Those of earlier releases go too. */
    public void retain(List<TableList.Name> tables) throws IOException {
        if (tables.isEmpty()) {
            DurableFiles.delete(manifest());
        }
        Set<Path> kept = Stream.concat(Stream.of(manifest()), tables.stream().map(table -> fileOf(table.number())))
                .collect(Collectors.toSet());
        try (Stream<Path> found = Files.list(directory)) {
            for (Path file : found.filter(each -> !kept.contains(each)).toList()) {
                DurableFiles.deleteTree(file);
            }
        }
    }
}
