package io.ringkv.store.storage.mapdb;

import io.ringkv.store.storage.BloomFilter;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.ShardStore;
import io.ringkv.store.storage.TableFormat;
import io.ringkv.store.storage.Tier;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a MapDB file that {@link MapDbLoader} has written. Its {@link Block}s form a B-tree, in which an inner block
 * has the last key and the record id of each child. Inner blocks and the pages of the Bloom filter are read when they
 * are needed, and kept in the {@link IndexCache}. docs/internals/formats.md specifies the first record, which says
 * where they are.
 */
final class MapDbStore implements ShardStore {
    static final long HEAD = 1;
    static final int FILTER_PAGE_WORDS = 256;

    /** Follows the height in the head of a table that may have compressed blocks. */
    static final byte LZ4 = 1;

    /**
     * In the first entry of the head, the first key follows the root's id, the filter's first id and its number of
     * words.
     */
    private static final int FIRST_KEY_AT = 3 * Long.BYTES;

    /** An inner block, with those of its children that are cached inner blocks too. */
    private record Node(Block block, IndexCache.Slots<Node> children) {}

    private final ReadVolume file;
    private final IndexCache cache;
    private final TableFormat format;
    private final int height;
    private final long rootId;
    private final IndexCache.Slots<Node> root;
    private final long filterId;

    /** 0 in a table of release 0.3. */
    private final int filterWords;

    private final IndexCache.Slots<Block> filter;
    private final byte[] firstKey;
    private final byte[] lastKey;

    MapDbStore(ReadVolume file, IndexCache cache) {
        this.file = file;
        this.cache = cache;
        Block head = file.read(HEAD, Tier.DISK, null);
        byte[] layout = head.value(0);
        this.height = head.key(0)[0];
        this.rootId = head.child(0);
        this.root = cache.new Slots<>(file, 1);
        boolean hasFilter = layout.length >= FIRST_KEY_AT;
        this.format = !hasFilter
                ? TableFormat.LEGACY_UNBOUNDED
                : head.key(0).length == 1 ? TableFormat.PLAIN : TableFormat.COMPRESSED;
        this.filterId = hasFilter ? head.word(0, 1) : 0;
        this.filterWords = hasFilter ? (int) head.word(0, 2) : 0;
        this.filter = cache.new Slots<>(file, filterWords / FILTER_PAGE_WORDS + 1);
        Block top = root(Tier.DISK).block;
        this.lastKey = top.count() == 0 ? new byte[0] : top.key(top.count() - 1);
        this.firstKey = hasFilter ? Arrays.copyOfRange(layout, FIRST_KEY_AT, layout.length) : readFirstKey();
    }

    private byte[] readFirstKey() {
        StoreCursor first = cursor(new byte[0]);
        return first.next() ? first.key() : new byte[0];
    }

    private Node root(Tier tier) {
        Node cached = root.get(0);
        return cached != null ? cached : load(root, 0, rootId, 0, tier);
    }

    /** @param level that of the parent; the root has level 0 */
    private Node child(Node parent, int entry, int level, Tier tier) {
        Node cached = parent.children.get(entry);
        return cached != null ? cached : load(parent.children, entry, parent.block.child(entry), level + 1, tier);
    }

    private Node load(IndexCache.Slots<Node> slots, int slot, long recid, int level, Tier tier) {
        Block block = file.read(recid, tier, null);
        int innerChildren = level < height - 2 ? block.count() : 0;
        return slots.put(
                slot,
                new Node(block, cache.new Slots<>(file, innerChildren)),
                block.bytes() + innerChildren * Integer.BYTES);
    }

    @Override
    public byte @Nullable [] get(byte[] key, Tier tier) {
        long recid = leafOf(key, tier);
        if (recid == 0) {
            return null;
        }
        Block leaf = height == 1 ? root(tier).block : file.read(recid, tier, null);
        int entry = leaf.seek(key);
        return entry < leaf.count() && leaf.compare(entry, key) == 0 ? leaf.value(entry) : null;
    }

    /** The record id of the leaf that would have a key; 0 if none would. */
    private long leafOf(byte[] key, Tier tier) {
        Node node = root(tier);
        for (int level = 0; level < height - 1; level++) {
            int entry = node.block.seek(key);
            if (entry == node.block.count()) {
                return 0;
            } else if (level == height - 2) {
                return node.block.child(entry);
            }
            node = child(node, entry, level, tier);
        }
        return rootId;
    }

    /** See {@link MapDbStoreProvider#offsetOfBlock}. */
    long offsetOfBlock(byte[] key) {
        return get(key) == null ? -1 : file.offsetOf(leafOf(key, Tier.DISK));
    }

    @Override
    public boolean mayHave(long hash, Tier tier) {
        if (filterWords == 0) {
            return true;
        }
        int word = BloomFilter.wordOf(hash, filterWords);
        int number = word / FILTER_PAGE_WORDS;
        Block page = filter.get(number);
        if (page == null) {
            page = file.read(filterId + number, tier, null);
            filter.put(number, page, page.bytes());
        }
        return BloomFilter.passes(hash, page.word(0, word % FILTER_PAGE_WORDS));
    }

    @Override
    public byte[] firstKey() {
        return firstKey;
    }

    @Override
    public byte[] lastKey() {
        return lastKey;
    }

    @Override
    public TableFormat format() {
        return format;
    }

    @Override
    public StoreCursor cursor(byte[] from) {
        return new TreeCursor(from, false);
    }

    @Override
    public StoreCursor reverseCursor(byte[] end) {
        return new TreeCursor(end, true);
    }

    @Override
    public byte[] summary() {
        return file.read(HEAD, Tier.DISK, null).value(1);
    }

    @Override
    public void verifyRest() {
        for (int word = 0; word < filterWords; word += FILTER_PAGE_WORDS) {
            var unused = file.read(filterId + word / FILTER_PAGE_WORDS, Tier.DISK, null);
        }
        file.readRest();
    }

    @Override
    public void close() {
        file.close();
    }

    private final class TreeCursor implements StoreCursor {
        private final byte[] from;
        private final int step;
        private final TableFile.ReadAhead ahead;

        /** From the root down to {@link #level}: the inner blocks, and the next entry of each block. */
        private final Node[] path = new Node[height];

        private final int[] next = new int[height];
        private Block leaf;
        private int level;
        private byte[] key = {};

        TreeCursor(byte[] from, boolean reverse) {
            this.from = from;
            this.step = reverse ? -1 : 1;
            this.ahead = file.readAhead(reverse);
            path[0] = root(Tier.DISK);
            leaf = path[0].block;
            next[0] = firstEntry(leaf);
        }

        /** Where to begin in the block at the current level. */
        private int firstEntry(Block block) {
            if (key.length > 0) {
                return step > 0 ? 0 : block.count() - 1;
            }
            int entry = block.seek(from);
            // The child whose last key reaches the bound may also have keys below it.
            return step > 0 || (level < height - 1 && entry < block.count()) ? entry : entry - 1;
        }

        private int advance() {
            next[level] += step;
            return next[level] - step;
        }

        @Override
        public boolean next() {
            while (level >= 0) {
                Block block = level == height - 1 ? leaf : path[level].block;
                if (next[level] == block.count() || next[level] < 0) {
                    level--;
                } else if (level == height - 1) {
                    key = leaf.key(advance());
                    return true;
                } else {
                    descend(block, advance());
                }
            }
            return false;
        }

        private void descend(Block parent, int entry) {
            Block child;
            if (level == height - 2) {
                leaf = file.read(parent.child(entry), Tier.DISK, ahead);
                child = leaf;
            } else {
                path[level + 1] = child(path[level], entry, level, Tier.DISK);
                child = path[level + 1].block;
            }
            level++;
            next[level] = firstEntry(child);
        }

        @Override
        public boolean skipDamage() {
            key = path[level].block.key(next[level] - step);
            return true;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] record() {
            return leaf.value(next[level] - step);
        }
    }
}
