package io.ringkv.server.storage.mapdb;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;
import org.mapdb.Store;

/**
 * Reads a MapDB file that {@link MapDbLoader} has written. Its {@link Block}s form a B-tree, in which an inner block has the last key
 * and the record id of each child. The first record has two entries: the height with the id of the root, and the summary.
 */
final class MapDbStore implements ShardStore {
    static final long HEAD = 1;

    /** The upper levels stay on the heap, up to this fraction of the file. With short keys, a get then reads two blocks. */
    private static final int FILE_BYTES_PER_CACHED_BYTE = 1_024;

    /** An inner block, with those of its children that are on the heap too. */
    private record CachedBlock(Block block, AtomicReferenceArray<CachedBlock> children) {
        CachedBlock(Block block) {
            this(block, new AtomicReferenceArray<>(block.count()));
        }
    }

    private final MappedVolume volume;
    private final Store store;
    private final int height;
    private final Block root;
    private final CachedBlock cachedRoot;
    private final AtomicLong cacheBytesLeft;

    MapDbStore(MappedVolume volume) {
        this.volume = volume;
        this.store = volume.openStore();
        Block head = read(HEAD);
        this.height = head.key(0)[0];
        this.root = read(head.child(0));
        this.cachedRoot = new CachedBlock(root);
        this.cacheBytesLeft = new AtomicLong(volume.length() / FILE_BYTES_PER_CACHED_BYTE);
    }

    private Block read(long recid) {
        try {
            return Block.read(store, recid);
        } catch (RuntimeException | AssertionError | InternalError e) {
            // MapDB reports corruption through both exceptions and errors.
            throw new StoreException("STORE_CORRUPT: " + volume.getFile() + " is damaged: " + e.getMessage(), e);
        }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        CachedBlock cached = cachedRoot;
        Block block = root;
        int entry = block.seek(key);
        for (int level = 1; level < height && entry < block.count(); level++) {
            cached = cached != null && level < height - 2 ? cachedChild(cached, entry) : null;
            block = cached != null ? cached.block : read(block.child(entry));
            entry = block.seek(key);
        }
        return entry < block.count() && block.compare(entry, key) == 0 ? block.value(entry) : null;
    }

    private @Nullable CachedBlock cachedChild(CachedBlock parent, int entry) {
        CachedBlock child = parent.children.get(entry);
        if (child == null && cacheBytesLeft.get() > 0) {
            child = new CachedBlock(read(parent.block.child(entry)));
            cacheBytesLeft.addAndGet(-child.block.bytes());
            parent.children.set(entry, child);
        }
        return child;
    }

    @Override
    public StoreCursor cursor(byte[] from) {
        return new TreeCursor(from);
    }

    @Override
    public byte[] summary() {
        return read(HEAD).value(1);
    }

    @Override
    public boolean tryMakeResident() {
        return volume.tryMakeResident();
    }

    @Override
    public void close() {
        volume.close();
    }

    private final class TreeCursor implements StoreCursor {
        private final byte[] from;

        /** From the root down to {@link #level}: the block, and its next entry. */
        private final Block[] blocks = new Block[height];

        private final int[] next = new int[height];
        private int level;
        private byte[] key = {};

        TreeCursor(byte[] from) {
            this.from = from;
            blocks[0] = root;
            next[0] = root.seek(from);
        }

        @Override
        public boolean next() {
            while (level >= 0) {
                if (next[level] == blocks[level].count()) {
                    level--;
                } else if (level == height - 1) {
                    key = blocks[level].key(next[level]++);
                    return true;
                } else {
                    Block child = read(blocks[level].child(next[level]++));
                    blocks[++level] = child;
                    next[level] = key.length == 0 ? child.seek(from) : 0;
                }
            }
            return false;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] record() {
            return blocks[level].value(next[level] - 1);
        }
    }
}
