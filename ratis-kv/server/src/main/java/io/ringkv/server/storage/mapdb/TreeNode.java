package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;

/**
 * An editable node in the format of {@code BTreeMapJava.Node} of MapDB 3.1.0, a version that is pinned.
 *
 * <p>The first key is an exclusive lower bound and the last key an inclusive upper bound, except at the left and right
 * edges of the tree. A directory has a child for each gap between keys. A leaf has a cell for each key that is not a
 * bound, and for its upper bound if {@link #LAST_KEY_TWICE} is set. Each node links to its right neighbour. Not
 * thread-safe.
 */
final class TreeNode {

    static final int DIRECTORY = 1 << 3;
    static final int LEFT_EDGE = 1 << 2;
    static final int RIGHT_EDGE = 1 << 1;
    static final int LAST_KEY_TWICE = 1;
    static final int FLAG_BITS = 4;
    static final Serializer<TreeNode> SERIALIZER = new NodeSerializer();

    /** A node is split when it has at least this many keys and more than {@link #SPLIT_BYTES}. */
    static final int SPLIT_KEYS = 8;

    /**
     * Every access copies and checksums a whole node. A limit in bytes keeps leaves small, but lets a directory of short
     * keys have dozens of children, which halves the height of the tree.
     */
    static final int SPLIT_BYTES = 1024;

    /** Approximate size of a length prefix and of a record id. */
    private static final int PREFIX_BYTES = 2;

    private static final int RECID_BYTES = 3;

    private int flags;
    private long link;
    private final List<byte[]> keys;

    /** Cells of a leaf, or the record ids of a directory's children. */
    private final List<Object> values;

    private TreeNode(int flags, long link, List<byte[]> keys, List<Object> values) {
        this.flags = flags;
        this.link = link;
        this.keys = keys;
        this.values = values;
    }

    /** The root of an empty tree. */
    static TreeNode emptyRoot() {
        return new TreeNode(LEFT_EDGE | RIGHT_EDGE, 0, new ArrayList<>(), new ArrayList<>());
    }

    /** A new root above the former one, which is about to be split. */
    static TreeNode rootAbove(long child) {
        TreeNode root = emptyRoot();
        root.flags |= DIRECTORY;
        root.values.add(child);
        return root;
    }

    /** The number of children or cells of a node with these flags and this many keys. */
    static int valueCount(int flags, int keyCount) {
        int edges = Integer.bitCount(flags & (LEFT_EDGE | RIGHT_EDGE));
        return keyCount + edges + ((flags & DIRECTORY) != 0 ? -1 : (flags & LAST_KEY_TWICE) - 2);
    }

    /** The index of the cell of the key at this index, or of the child to the left of that key. */
    static int valueIndex(int flags, int keyIndex) {
        return (flags & LEFT_EDGE) != 0 ? keyIndex : keyIndex - 1;
    }

    /** Sets the cell of a key within this leaf's bounds. */
    void put(byte[] key, Object cell) {
        int found = search(key);
        if (found < 0) {
            keys.add(-found - 1, key);
            values.add(valueIndex(flags, -found - 1), cell);
        } else if (valueIndex(flags, found) < values.size()) {
            values.set(valueIndex(flags, found), cell);
        } else {
            flags |= LAST_KEY_TWICE;
            values.add(cell);
        }
    }

    /** Removes a key that has a cell in this leaf. */
    void remove(byte[] key) {
        int found = search(key);
        values.remove(valueIndex(flags, found));
        if (found == keys.size() - 1 && (flags & LAST_KEY_TWICE) != 0) {
            flags &= ~LAST_KEY_TWICE;
        } else {
            keys.remove(found);
        }
    }

    /** Adds a child to this directory, for the keys above the new upper bound of its left neighbour. */
    void addChild(byte[] lowerBound, long child) {
        int at = -search(lowerBound) - 1;
        keys.add(at, lowerBound);
        values.add(valueIndex(flags, at) + 1, child);
    }

    private int search(byte[] key) {
        return Collections.binarySearch(keys, key, Arrays::compareUnsigned);
    }

    int keyCount() {
        return keys.size();
    }

    byte[] lastKey() {
        return keys.get(keys.size() - 1);
    }

    /** Whether the node has at least this many keys and more than this many bytes. */
    boolean exceeds(int keyCount, int bytes) {
        return keys.size() + (flags & LAST_KEY_TWICE) >= keyCount && approximateBytes() > bytes;
    }

    private int approximateBytes() {
        int bytes = 0;
        for (byte[] key : keys) {
            bytes += PREFIX_BYTES + key.length;
        }
        for (Object value : values) {
            bytes += value instanceof byte[] record ? PREFIX_BYTES + record.length : RECID_BYTES;
        }
        return bytes;
    }

    /** Keeps this many keys, and returns the rest as the new right neighbour, to be stored under the given id. */
    TreeNode split(int keptKeys, long rightRecid) {
        List<Object> movedValues = values.subList(valueIndex(flags, keptKeys), values.size());
        TreeNode right = new TreeNode(
                flags & ~LEFT_EDGE,
                link,
                new ArrayList<>(keys.subList(keptKeys - 1, keys.size())),
                new ArrayList<>(movedValues));
        movedValues.clear();
        keys.subList(keptKeys, keys.size()).clear();
        flags = (flags & ~RIGHT_EDGE) | ((flags & DIRECTORY) != 0 ? 0 : LAST_KEY_TWICE);
        link = rightRecid;
        return right;
    }

    private static final class NodeSerializer implements Serializer<TreeNode> {
        private static final int HEADER_AND_CHECKSUM_BYTES = 32;

        private final CellSerializer cells = new CellSerializer();

        @Override
        public void serialize(DataOutput2 out, TreeNode node) throws IOException {
            out.ensureAvail(node.approximateBytes() + HEADER_AND_CHECKSUM_BYTES);
            out.packInt(DataIO.parity1Set((node.keys.size() << FLAG_BITS | node.flags) << 1));
            if ((node.flags & RIGHT_EDGE) == 0) {
                out.packLong(node.link);
            }
            if (!node.keys.isEmpty()) {
                out.packInt(node.keys.size());
            }
            for (byte[] key : node.keys) {
                Serializer.BYTE_ARRAY.serialize(out, key);
            }
            for (Object value : node.values) {
                if ((node.flags & DIRECTORY) != 0) {
                    out.packLong((Long) value);
                } else {
                    cells.serialize(out, value);
                }
            }
        }

        @Override
        public TreeNode deserialize(DataInput2 input, int available) throws IOException {
            int head = DataIO.parity1Get(input.unpackInt()) >>> 1;
            int flags = head & ((1 << FLAG_BITS) - 1);
            long link = (flags & RIGHT_EDGE) != 0 ? 0 : input.unpackLong();
            int count = head >>> FLAG_BITS == 0 ? 0 : input.unpackInt();
            List<byte[]> keys = new ArrayList<>(count + 1);
            for (int i = 0; i < count; i++) {
                keys.add(Serializer.BYTE_ARRAY.deserialize(input, -1));
            }
            List<Object> values = new ArrayList<>(count + 2);
            for (int i = valueCount(flags, count); i > 0; i--) {
                values.add((flags & DIRECTORY) != 0 ? (Object) input.unpackLong() : cells.deserialize(input, -1));
            }
            return new TreeNode(flags, link, keys, values);
        }
    }
}
