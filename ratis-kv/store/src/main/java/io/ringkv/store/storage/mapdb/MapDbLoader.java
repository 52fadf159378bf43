package io.ringkv.store.storage.mapdb;

import com.google.common.base.Preconditions;
import com.google.common.base.Throwables;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.TableFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.mapdb.DBException;
import org.mapdb.Store;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a {@link MapDbStore} from keys in ascending order. It keeps the last block of each level in memory. Not
 * thread-safe.
 */
final class MapDbLoader implements StoreProvider.Loader {
    private static final Logger LOG = LoggerFactory.getLogger(MapDbLoader.class);

    /** A lookup reads and checksums one leaf. This is its size if its entries do not compress. */
    private static final int LEAF_BYTES = 2_048;

    /** A larger leaf compresses better, but a lookup decompresses all of it. */
    private static final int COMPRESSED_LEAF_BYTES_MAX = 8_000;

    /** A compressed leaf should take no more than this, so that a lookup reads at most two pages of the disk. */
    private static final int STORED_LEAF_BYTES = 4_000;

    /**
     * After this many blocks in a row that have not shrunk, only one in as many is tried, so that such data costs
     * little CPU time.
     */
    private static final int FUTILE_BLOCKS = 8;

    /** Inner blocks are mostly cached. One that is not costs at least a page of the disk anyway. */
    private static final int INNER_BYTES = 4_000;

    /** Even the longest keys of this many children fit into the 64 KiB of a block. */
    private static final int CHILDREN_MIN = 4;

    /** Syncing as it goes keeps the last sync short, which the syncs of the Raft log may have to wait for. */
    private static final long SYNC_EVERY_BYTES = 8L << 20;

    private final StoreProvider provider;
    private final BufferedVolume volume;
    private final Store store;
    private final FreeSpace freeSpace;
    private final boolean compresses;

    /** From the leaf up to the root. */
    private final List<Block.Builder> levels = new ArrayList<>(List.of(new Block.Builder()));

    private final LongStream.Builder hashes = LongStream.builder();
    private byte[] firstKey = {};
    private long unsyncedBytes;
    private int lastStoredBytes;
    private long plainBlocksInARow;

    /** The plain size at which the current leaf is full. It follows how well the last leaf has compressed. */
    private int leafBytes = LEAF_BYTES;

    MapDbLoader(StoreProvider provider, BufferedVolume volume, FreeSpace freeSpace, TableFormat format) {
        this.compresses = format == TableFormat.COMPRESSED;
        this.provider = provider;
        this.volume = volume;
        this.freeSpace = freeSpace;
        this.store = volume.openStore(true);
        Preconditions.checkState(store.preallocate() == MapDbStore.HEAD);
    }

    @Override
    public void useReserve() {
        freeSpace.useReserve();
    }

    @Override
    public void add(byte[] key, byte[] record) throws IOException {
        Preconditions.checkArgument(Arrays.compareUnsigned(levels.get(0).lastKey(), key) < 0, "keys must ascend");
        firstKey = firstKey.length == 0 ? key : firstKey;
        hashes.add(BloomFilter.hash(key));
        try {
            add(0, key, record);
        } catch (DBException | IOException e) {
            throw failed(e);
        }
    }

    private void add(int level, byte[] key, byte[] value) throws IOException {
        if (level == levels.size()) {
            levels.add(new Block.Builder());
        }
        Block.Builder block = levels.get(level);
        if (block.count() >= (level == 0 ? 1 : CHILDREN_MIN)
                && block.bytes() + key.length + value.length > (level == 0 ? leafBytes : INNER_BYTES)) {
            finishBlock(level);
        }
        block.add(key, value);
    }

    /** Writes the last block of a level, and adds it to its parent. */
    private void finishBlock(int level) throws IOException {
        Block.Builder block = levels.get(level);
        int plainBytes = block.bytes();
        byte[] recid = write(block);
        if (level == 0) {
            leafBytes = nextLeafBytes(plainBytes, lastStoredBytes);
        }
        add(level + 1, block.lastKey(), recid);
    }

    /** Returns the record id. */
    private byte[] write(Block.Builder builder) throws IOException {
        freeSpace.beforeWriting(builder.bytes());
        if (unsyncedBytes > SYNC_EVERY_BYTES) {
            unsyncedBytes = 0;
            volume.sync();
        }
        long recid = store.preallocate();
        boolean tries = plainBlocksInARow < FUTILE_BLOCKS || plainBlocksInARow % FUTILE_BLOCKS == 0;
        BlockCodec codec = BlockCodec.writing(recid, compresses && tries);
        Block block = builder.build();
        store.update(recid, block, codec);
        lastStoredBytes = codec.storedBytes();
        plainBlocksInARow = lastStoredBytes < block.bytes() ? 0 : plainBlocksInARow + 1;
        unsyncedBytes += lastStoredBytes;
        return Longs.toByteArray(recid);
    }

    /** Leaves grow only if that is likely to save much, because a larger one makes each lookup slower. */
    static int nextLeafBytes(int plainBytes, int storedBytes) {
        return storedBytes > plainBytes / 4 * 3
                ? LEAF_BYTES
                : (int) Math.min(COMPRESSED_LEAF_BYTES_MAX, (long) STORED_LEAF_BYTES * plainBytes / storedBytes);
    }

    @Override
    public ShardStore finish(byte[] summary) throws IOException {
        try {
            for (int level = 0; level < levels.size() - 1; level++) {
                finishBlock(level);
            }
            byte[] root = write(levels.get(levels.size() - 1));
            Block.Builder head = new Block.Builder();
            byte height = (byte) levels.size();
            head.add(
                    compresses ? new byte[] {height, MapDbStore.LZ4} : new byte[] {height},
                    Bytes.concat(root, writeFilter(), firstKey));
            head.add(new byte[0], summary);
            store.update(MapDbStore.HEAD, head.build(), BlockCodec.writing(MapDbStore.HEAD, false));
            store.commit();
            volume.close();
        } catch (DBException | IOException e) {
            throw failed(e);
        }
        DurableFiles.forceTree(volume.getFile().toPath());
        return provider.open(volume.getFile().toPath());
    }

    /** Writes the pages under consecutive record ids. Returns the first id and the number of words. */
    private byte[] writeFilter() throws IOException {
        long[] words = BloomFilter.of(hashes.build().toArray());
        byte[] firstPage = {};
        for (int at = 0; at < words.length; at += MapDbStore.FILTER_PAGE_WORDS) {
            int count = Math.min(MapDbStore.FILTER_PAGE_WORDS, words.length - at);
            byte[] bytes = new byte[count * Long.BYTES];
            ByteBuffer.wrap(bytes).asLongBuffer().put(words, at, count);
            Block.Builder page = new Block.Builder();
            page.add(new byte[0], bytes);
            byte[] recid = write(page);
            firstPage = at == 0 ? recid : firstPage;
        }
        return Bytes.concat(firstPage, Longs.toByteArray(words.length));
    }

    private IOException failed(Throwable cause) {
        return new IOException(
                "Writing " + volume.getFile() + " failed: "
                        + Throwables.getRootCause(cause).getMessage(),
                cause);
    }

    @Override
    public void abort() {
        try {
            volume.close();
            Files.deleteIfExists(volume.getFile().toPath());
        } catch (IOException | RuntimeException e) {
            LOG.warn("event=store-discard-failed file={} cause={}", volume.getFile(), e.toString());
        }
    }
}
