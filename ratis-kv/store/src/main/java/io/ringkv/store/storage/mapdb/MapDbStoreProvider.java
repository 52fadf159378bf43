package io.ringkv.store.storage.mapdb;

import com.google.common.base.Throwables;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.mapdb.DBException;

/** Creates stores in MapDB files. Thread-safe. */
public final class MapDbStoreProvider implements StoreProvider {
    private final MapDbOptions options;
    private final IndexCache indexes;

    /** With a small index cache, for tools that mostly read tables in order. */
    public MapDbStoreProvider(MapDbOptions options) {
        this(options, new IndexCache(1 << 20));
    }

    /** @param options how files grow */
    public MapDbStoreProvider(MapDbOptions options, IndexCache indexes) {
        this.options = options;
        this.indexes = indexes;
    }

    @Override
    public ShardStore open(Path file) throws IOException {
        return open(file, indexes, false);
    }

    @Override
    public ShardStore openUncached(Path file) throws IOException {
        return open(file, new IndexCache(1 << 20), true);
    }

    /**
     * For fault injection: where the stored bytes of the block with a key's record begin in a table; -1 if the table
     * lacks the key.
     */
    public static long offsetOfBlock(Path file, byte[] key) throws IOException {
        MapDbStore store = open(file, new IndexCache(1 << 20), false);
        try {
            return store.offsetOfBlock(key);
        } finally {
            store.close();
        }
    }

    private static MapDbStore open(Path file, IndexCache cache, boolean isUncached) throws IOException {
        TableFile bytes = new TableFile(file, isUncached);
        try {
            return new MapDbStore(new ReadVolume(bytes, cache, isUncached), cache);
        } catch (RuntimeException e) {
            bytes.close();
            throw new StoreException("The store " + file + " cannot be opened: " + e.getMessage(), e);
        }
    }

    @Override
    public Loader load(Path file, TableFormat format) throws IOException {
        // Another name of an earlier file may belong to a snapshot.
        Files.deleteIfExists(file);
        FreeSpace freeSpace =
                new FreeSpace(Objects.requireNonNull(file.toAbsolutePath().getParent()), options.reserveBytes());
        BufferedVolume volume = new BufferedVolume(file.toFile(), options.growthBytes());
        try {
            return new MapDbLoader(this, volume, freeSpace, format);
        } catch (DBException e) {
            volume.close();
            Files.deleteIfExists(file);
            throw new IOException(
                    "The store " + file + " cannot be created: "
                            + Throwables.getRootCause(e).getMessage(),
                    e);
        }
    }
}
