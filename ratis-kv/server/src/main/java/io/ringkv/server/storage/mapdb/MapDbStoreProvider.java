package io.ringkv.server.storage.mapdb;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BiFunction;
import org.mapdb.CC;
import org.mapdb.DB;
import org.mapdb.DBException;
import org.mapdb.StoreDirect;
import org.mapdb.volume.VolumeFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates stores in MapDB files. Thread-safe.
 *
 * <p>MapDB's own file lock is off: the data directory has one, and MapDB keeps its lock when opening a file fails.
 */
public final class MapDbStoreProvider implements StoreProvider {

    private static final Logger LOG = LoggerFactory.getLogger(MapDbStoreProvider.class);
    private static final String TREE = "records";
    private static final long NO_FILE_LOCK = -1;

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
            FreeSpace freeSpace = freeSpace(file);
            return open(file, create, (db, tree) -> new MapDbStore(file, db, tree, freeSpace));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Opens the file as {@code DBMaker} would, but with record checksums and few mappings. */
    private <T> T open(Path file, boolean create, BiFunction<DB, RecordTree, T> owner) throws IOException {
        boolean exists = Files.exists(file);
        MappedVolume volume = new MappedVolume(file.toFile(), Integer.numberOfTrailingZeros(options.growthBytes()));
        try {
            StoreDirect store = new StoreDirect(
                    file.toString(),
                    VolumeFactory.wrap(volume, exists),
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
            DB db = new DB(new ChecksummedStore(store), exists, true, MapDbStoreProvider.class.getClassLoader(), 0);
            return owner.apply(db, tree(db, create));
        } catch (RuntimeException | AssertionError | InternalError e) {
            // MapDB reports corruption through both exceptions and errors.
            volume.close();
            throw new IOException("The store " + file + " cannot be opened: " + e.getMessage(), e);
        }
    }

    private RecordTree tree(DB db, boolean create) {
        DB.TreeMapMaker<byte[], Object> maker = db.treeMap(TREE, keys, cells).maxNodeSize(TreeNode.SPLIT_KEYS);
        return new RecordTree((ChecksummedStore) db.getStore(), create ? maker.create() : maker.open());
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
        return open(file, true, (db, tree) -> new SortedLoader(file, db, tree, freeSpace));
    }

    /** Fills a file with records in key order. */
    private static final class SortedLoader implements Loader {
        private final Path file;
        private final DB db;
        private final RecordTree tree;
        private final TreeBuilder builder;
        private final BigRecords bigRecords;
        private final FreeSpace freeSpace;

        SortedLoader(Path file, DB db, RecordTree tree, FreeSpace freeSpace) {
            this.file = file;
            this.db = db;
            this.tree = tree;
            this.builder = new TreeBuilder((ChecksummedStore) db.getStore(), tree);
            this.bigRecords = new BigRecords(db.getStore());
            this.freeSpace = freeSpace;
        }

        @Override
        public void add(byte[] key, byte[] record) {
            freeSpace.beforeWriting(key.length + record.length);
            try {
                Object cell = record.length > MapDbStore.MAX_INLINE_BYTES ? bigRecords.add(key, record) : record;
                builder.add(key, cell);
            } catch (DBException e) {
                throw new StoreException("Loading the store " + file + " failed: " + e.getMessage(), e);
            }
        }

        @Override
        public ShardStore finish() {
            try {
                builder.finish();
                return new MapDbStore(file, db, tree, freeSpace);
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
