package io.ringkv.server.storage.mapdb;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.mapdb.DBException;

/** Creates stores in memory-mapped MapDB files. Thread-safe. */
public final class MapDbStoreProvider implements StoreProvider {
    private final MapDbOptions options;

    /** @param options how files grow */
    public MapDbStoreProvider(MapDbOptions options) {
        this.options = options;
    }

    @Override
    public ShardStore open(Path file) throws IOException {
        MappedVolume volume = volume(file, true);
        try {
            return new MapDbStore(volume);
        } catch (RuntimeException | AssertionError | InternalError e) {
            volume.close();
            throw new StoreException("The store " + file + " cannot be opened: " + e.getMessage(), e);
        }
    }

    @Override
    public Loader load(Path file) throws IOException {
        // Another name of an earlier file may belong to a snapshot.
        Files.deleteIfExists(file);
        FreeSpace freeSpace =
                FreeSpace.of(Objects.requireNonNull(file.toAbsolutePath().getParent()), options.reserveBytes());
        MappedVolume volume = volume(file, false);
        try {
            return new MapDbLoader(this, volume, freeSpace);
        } catch (DBException | InternalError e) {
            volume.close();
            Files.deleteIfExists(file);
            throw new IOException("The store " + file + " cannot be created: " + e.getMessage(), e);
        }
    }

    private MappedVolume volume(Path file, boolean readOnly) throws IOException {
        return new MappedVolume(file.toFile(), Integer.numberOfTrailingZeros(options.growthBytes()), readOnly);
    }
}
