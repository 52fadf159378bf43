package io.ringkv.server.storage.mapdb;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import kotlin.Pair;
import org.mapdb.BTreeMap;
import org.mapdb.CC;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.StoreDirect;
import org.mapdb.volume.MappedFileVol;
import org.mapdb.volume.VolumeFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates stores in MapDB files. Thread-safe.
 *
 * <p>MapDB's own file lock is off: the data directory has one, and MapDB keeps its lock when opening a file fails.
 * Unmapping at close is on, so that deleted files give their space back at once; readers must be gone by then.
 */
public final class MapDbStoreProvider implements StoreProvider {

    private static final Logger LOG = LoggerFactory.getLogger(MapDbStoreProvider.class);
    private static final String TREE = "records";
    private static final long NO_FILE_LOCK = -1;

    /**
     * Small, because a write rewrites its whole node. Measured: 8 is 15 to 20 % faster than MapDB's 32 with records of 128
     * bytes.
     */
    private static final int MAX_NODE_SIZE = 8;

    private final MapDbOptions options;
    private final KeySerializer keys = new KeySerializer();
    private final CellSerializer cells = new CellSerializer();

    /** @param options how files grow */
    public MapDbStoreProvider(MapDbOptions options) {
        this.options = options;
    }

    @Override
    public boolean keepsContents() {
        return true;
    }

    @Override
    public ShardStore create(Path file) throws IOException {
        Files.deleteIfExists(file);
        return make(file, true);
    }

    @Override
    public ShardStore open(Path file) throws IOException {
        return make(file, false);
    }

    private ShardStore make(Path file, boolean create) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            DB db = open(file, options);
            BTreeMap<byte[], Object> tree =
                    create ? maker(db).create() : maker(db).open();
            return new MapDbStore(file, db, tree, keys, cells, freeSpace(file));
        } catch (DBException e) {
            throw new IOException("The store " + file + " cannot be opened: " + e.getMessage(), e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Opens the file as {@code DBMaker} would, but with record checksums. */
    private static DB open(Path file, MapDbOptions options) {
        String name = file.toFile().getPath();
        VolumeFactory mapped = new MappedFileVol.MappedFileFactory(true, false);
        boolean exists = mapped.exists(name);
        StoreDirect store = new StoreDirect(
                name,
                mapped,
                false,
                NO_FILE_LOCK,
                true,
                CC.STORE_DIRECT_CONC_SHIFT,
                options.growthBytes(),
                0,
                false,
                false,
                false,
                true,
                false,
                false);
        try {
            return new DB(new ChecksummedStore(store), exists, true, MapDbStoreProvider.class.getClassLoader(), 0);
        } catch (RuntimeException | Error e) {
            store.close();
            throw e;
        }
    }

    private DB.TreeMapMaker<byte[], Object> maker(DB db) {
        return db.treeMap(TREE, keys, cells).maxNodeSize(MAX_NODE_SIZE);
    }

    private FreeSpace freeSpace(Path file) throws IOException {
        Path directory = file.toAbsolutePath().getParent();
        if (directory == null) {
            throw new IOException("The store " + file + " has no directory.");
        }
        return FreeSpace.of(directory, options.reserveBytes());
    }

    @Override
    public Loader load(Path file) throws IOException {
        Files.deleteIfExists(file);
        FreeSpace freeSpace = freeSpace(file);
        try {
            return new PumpLoader(file, open(file, options), freeSpace);
        } catch (DBException e) {
            throw new IOException("The store " + file + " cannot be created: " + e.getMessage(), e);
        }
    }

    /** Fills a file by MapDB's data pump, which writes each node of the tree once. */
    private final class PumpLoader implements Loader {
        private final Path file;
        private final DB db;
        private final DB.TreeMapSink<byte[], Object> sink;
        private final BigRecords bigRecords;
        private final FreeSpace freeSpace;

        PumpLoader(Path file, DB db, FreeSpace freeSpace) {
            this.file = file;
            this.db = db;
            this.sink = maker(db).createFromSink();
            this.bigRecords = new BigRecords(db.getStore());
            this.freeSpace = freeSpace;
        }

        @Override
        public void add(byte[] key, byte[] record) {
            freeSpace.beforeWriting(key.length + record.length);
            try {
                Object cell = record.length > MapDbStore.MAX_INLINE_BYTES ? bigRecords.add(key, record) : record;
                sink.put(new Pair<>(key, cell));
            } catch (DBException e) {
                throw new StoreException("Loading the store " + file + " failed: " + e.getMessage(), e);
            }
        }

        @Override
        public ShardStore finish() {
            try {
                return new MapDbStore(file, db, sink.create(), keys, cells, freeSpace);
            } catch (DBException e) {
                throw new StoreException("Loading the store " + file + " failed: " + e.getMessage(), e);
            }
        }

        @Override
        public void abort() {
            try {
                db.close();
                Files.deleteIfExists(file);
            } catch (IOException | RuntimeException e) {
                LOG.warn("event=store-discard-failed file={} cause={}", file, e.toString());
            }
        }
    }
}
