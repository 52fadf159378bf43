package io.ringkv.server.storage.table;

import io.ringkv.common.file.DurableFiles;
import io.ringkv.raft.snapshot.SnapshotParts;
import io.ringkv.server.shard.DigestSum;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.buffer.MergedCursor;
import io.ringkv.server.storage.snapshot.SnapshotCorruptException;
import io.ringkv.server.storage.snapshot.TableList;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The directory of one replica's store: the tables {@code store-N} and the file {@code manifest}. It lies outside of Raft's
 * directories, which installing a snapshot replaces. A snapshot shares tables with it through hard links. Thread-safe.
 */
public final class TableFiles {
    private final Path directory;
    private final StoreProvider stores;
    private final ReadCache cache;
    private final AtomicLong lastNumber = new AtomicLong();

    /** False once a table had to be copied instead of linked. */
    volatile boolean hasHardLinks = true;

    /** Creates the directory if it is missing. */
    public TableFiles(Path directory, StoreProvider stores, ReadCache cache) throws IOException {
        DurableFiles.createDirectories(directory);
        this.directory = directory;
        this.stores = stores;
        this.cache = cache;
    }

    /** The manifest of the store in a directory. */
    public static Path manifestIn(Path directory) {
        return directory.resolve("manifest");
    }

    Path manifest() {
        return manifestIn(directory);
    }

    private Path fileOf(long number) {
        return directory.resolve("store-" + number);
    }

    private static Path partOf(Path snapshot, TableList.Name table) {
        return SnapshotParts.of(snapshot, table.fingerprint());
    }

    Table.Writer create(long filteredKeys) throws IOException {
        long number = lastNumber.incrementAndGet();
        return new Table.Writer(number, stores.load(fileOf(number)), cache, filteredKeys);
    }

    Table open(TableList.Name name) throws IOException {
        lastNumber.accumulateAndGet(name.number(), Math::max);
        return open(fileOf(name.number()), name, stores, cache);
    }

    private static Table open(Path file, TableList.Name name, StoreProvider stores, ReadCache cache)
            throws IOException {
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

    /** Gives a table of a snapshot a name in this directory. */
    public TableList.Name linkFrom(Path snapshot, TableList.Name table) throws IOException {
        long number = lastNumber.incrementAndGet();
        link(fileOf(number), partOf(snapshot, table));
        return new TableList.Name(number, table.fingerprint());
    }

    void linkTo(Path snapshot, Table table) throws IOException {
        link(partOf(snapshot, table.name()), fileOf(table.name().number()));
    }

    private void link(Path link, Path existing) throws IOException {
        Files.deleteIfExists(link);
        try {
            Files.createLink(link, existing);
        } catch (NoSuchFileException e) {
            throw new StoreException("The table " + existing + " cannot be linked as " + link, e);
        } catch (FileSystemException | UnsupportedOperationException noHardLinks) {
            try (InputStream contents = Files.newInputStream(existing)) {
                Files.copy(contents, link);
            }
            DurableFiles.forceTree(link);
            hasHardLinks = false;
        }
    }

    /** Reads all records in the tables of a snapshot, if it has any, and compares them with its digest. */
    public static void verify(Path snapshot, StoredState stored, StoreProvider stores) throws IOException {
        List<Table> tables = new ArrayList<>();
        try {
            for (TableList.Name name : stored.tables()) {
                tables.add(open(partOf(snapshot, name), name, stores, ReadCache.OFF));
            }
            DigestSum digest = new DigestSum();
            StoreCursor cursor = new MergedCursor(
                    tables.stream()
                            .map(table -> table.store.cursor(new byte[0]))
                            .toList(),
                    null,
                    false);
            while (cursor.next()) {
                digest.add(cursor.key(), cursor.record());
            }
            if (!tables.isEmpty()) {
                Table.requireDigest(digest, stored.state().recordDigest());
            }
        } catch (StoreException e) {
            // A mapping reports a read error like damage, but the error may pass.
            for (Table table : tables) {
                Files.copy(partOf(snapshot, table.name()), OutputStream.nullOutputStream());
            }
            throw new SnapshotCorruptException(snapshot, String.valueOf(e.getMessage()));
        } finally {
            tables.forEach(table -> table.store.close());
        }
    }

    /** The names of the tables become durable first. */
    void writeManifest(Checkpoint checkpoint, List<Table> tables) throws IOException {
        DurableFiles.forceDirectory(directory);
        checkpoint.write(tables, manifest());
    }

    /** Readers may go on: the space is freed when the table is closed. */
    void delete(Table table) throws IOException {
        Files.deleteIfExists(fileOf(table.name().number()));
    }

    /** Deletes all files but these tables and their manifest. Those of earlier releases go too. */
    public void retain(List<TableList.Name> tables) throws IOException {
        if (tables.isEmpty()) {
            DurableFiles.delete(manifest());
        }
        List<Path> kept = Stream.concat(Stream.of(manifest()), tables.stream().map(table -> fileOf(table.number())))
                .toList();
        try (Stream<Path> found = Files.list(directory)) {
            for (Path file : found.filter(each -> !kept.contains(each)).toList()) {
                DurableFiles.deleteTree(file);
            }
        }
    }
}
