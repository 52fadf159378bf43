package io.ringkv.store.storage.table;

import io.ringkv.file.SnapshotParts;
import io.ringkv.shard.Digest;
import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.snapshot.SnapshotVersion;
import io.ringkv.store.storage.snapshot.TableList;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The manifest of a store or a snapshot that may be damaged. Its files are only read.
 *
 * @param file the manifest of a store, or the main file of a snapshot, which may have been renamed as damaged
 * @param manifest the bytes of that file
 */
public record StoredTables(Path file, StoredState stored, byte[] manifest) {
    /** Reads a manifest. Throws if that is damaged itself, or if the file names no tables. */
    public static StoredTables read(Path file) throws IOException {
        boolean isStore = file.equals(TableFiles.manifestIn(file.resolveSibling("")));
        if (!isStore && !hasTables(file)) {
            throw new IOException(file + " has no tables");
        }
        return new StoredTables(file, new StoredState(file, (key, record) -> {}), Files.readAllBytes(file));
    }

    /** Whether a snapshot has tables, even if its header is damaged or all its tables are missing. */
    public static boolean hasTables(Path snapshot) throws IOException {
        try {
            return SnapshotParts.exist(mainName(snapshot)) || SnapshotVersion.hasTables(snapshot);
        } catch (IOException e) {
            DiskError.requireDamage(e);
            return false;
        }
    }

    private static Path mainName(Path snapshot) {
        return snapshot.resolveSibling(String.valueOf(snapshot.getFileName()).replaceFirst("\\.damaged$", ""));
    }

    /** The file of one of its tables. */
    public Path fileOf(TableList.Name table) {
        Path directory = file.resolveSibling("");
        return file.equals(TableFiles.manifestIn(directory))
                ? TableFiles.tableIn(directory, table.number())
                : SnapshotParts.of(mainName(file), table.fingerprint());
    }

    /** Opens a table. If it is damaged, returns a placeholder whose reads fail. */
    public static Table orUnreadable(TableList.Name name, TableFiles.Opener opener) throws IOException {
        try {
            return opener.open(name);
        } catch (IOException | StoreException e) {
            DiskError.requireDamage(e);
            return unreadable(name);
        }
    }

    private static Table unreadable(TableList.Name name) {
        return new Table(name.number(), new Unreadable(name), ReadCache.OFF);
    }

    /** A table that cannot be opened. It may have any key. */
    public record Unreadable(TableList.Name name) implements ShardStore {
        @Override
        public byte[] get(byte[] key, Tier tier) {
            throw new StoreException("The table " + name.number() + " cannot be opened");
        }

        @Override
        public StoreCursor reverseCursor(byte[] end) {
            return cursor(end);
        }

        @Override
        public StoreCursor cursor(byte[] from) {
            throw new StoreException("The table " + name.number() + " cannot be opened");
        }

        @Override
        public boolean mayHave(long hash, Tier tier) {
            return true;
        }

        @Override
        public TableFormat format() {
            return TableFormat.PLAIN;
        }

        @Override
        public byte[] firstKey() {
            return KeyRange.ALL.from();
        }

        @Override
        public byte[] lastKey() {
            return new byte[] {(byte) (KeyRange.ALL.end()[0] - 1)};
        }

        @Override
        public byte[] summary() {
            return Table.summary(new Digest(0, name.fingerprint()), 0, 0);
        }

        @Override
        public void close() {}
    }
}
