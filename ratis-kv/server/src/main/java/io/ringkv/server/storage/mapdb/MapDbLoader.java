package io.ringkv.server.storage.mapdb;

import com.google.common.base.Preconditions;
import com.google.common.base.Throwables;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.server.storage.BloomFilter;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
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

/** Writes a {@link MapDbStore} from keys in ascending order. It keeps the last block of each level in memory. Not thread-safe. */
final class MapDbLoader implements StoreProvider.Loader {
    private static final Logger LOG = LoggerFactory.getLogger(MapDbLoader.class);

    /** A lookup reads and checksums one leaf. */
    private static final int LEAF_BYTES = 2_048;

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

    /** From the leaf up to the root. */
    private final List<Block.Builder> levels = new ArrayList<>(List.of(new Block.Builder()));

    private final LongStream.Builder hashes = LongStream.builder();
    private byte[] firstKey = {};
    private long unsyncedBytes;

    MapDbLoader(StoreProvider provider, BufferedVolume volume, FreeSpace freeSpace) {
        this.provider = provider;
        this.volume = volume;
        this.freeSpace = freeSpace;
        this.store = volume.openStore();
        Preconditions.checkState(store.preallocate() == MapDbStore.HEAD);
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
                && block.bytes() + key.length + value.length > (level == 0 ? LEAF_BYTES : INNER_BYTES)) {
            add(level + 1, block.lastKey(), write(block));
        }
        block.add(key, value);
    }

    /** Returns the record id. */
    private byte[] write(Block.Builder block) throws IOException {
        freeSpace.beforeWriting(block.bytes());
        unsyncedBytes += block.bytes();
        if (unsyncedBytes > SYNC_EVERY_BYTES) {
            unsyncedBytes = 0;
            volume.sync();
        }
        long recid = store.preallocate();
        block.write(store, recid);
        return Longs.toByteArray(recid);
    }

    @Override
    public ShardStore finish(byte[] summary) throws IOException {
        try {
            for (int level = 0; level < levels.size() - 1; level++) {
                add(level + 1, levels.get(level).lastKey(), write(levels.get(level)));
            }
            byte[] root = write(levels.get(levels.size() - 1));
            Block.Builder head = new Block.Builder();
            head.add(new byte[] {(byte) levels.size()}, Bytes.concat(root, writeFilter(), firstKey));
            head.add(new byte[0], summary);
            head.write(store, MapDbStore.HEAD);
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
