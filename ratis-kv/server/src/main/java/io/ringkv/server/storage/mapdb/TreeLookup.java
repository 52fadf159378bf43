package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.mapdb.DBException;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.Serializer;
import org.mapdb.Store;
import org.mapdb.StoreBinary;
import org.mapdb.StoreBinaryGetLong;

/**
 * Looks a key up in the nodes of a MapDB tree, in the mapped memory.
 *
 * <p>Does what {@code BTreeMapJava.BinaryGet} of MapDB 3.1.0 does, except that it goes down to the right child at once.
 * MapDB's own passes over one child too few in each directory node, lands one node to the left, and follows the link back:
 * the right answer after nearly twice the nodes. Measured with 200 000 keys: 13.5 nodes and 3.1 µs become 8 and 2.2 µs, and
 * every put begins with such a look-up. Bound to the node format of that version, which is pinned; the store's contract
 * tests would notice a change.
 *
 * <p>One look-up by one thread.
 */
final class TreeLookup implements StoreBinaryGetLong {

    private static final long DONE = -1;
    private static final int DIRECTORY = 1 << 3;
    private static final int LEFT_EDGE = 1 << 2;
    private static final int RIGHT_EDGE = 1 << 1;
    private static final int LAST_KEY_TWICE = 1;
    private static final int FLAG_BITS = 4;

    private final KeySerializer keys;
    private final CellSerializer cells;
    private final byte[] key;
    private @Nullable Object cell;

    private TreeLookup(KeySerializer keys, CellSerializer cells, byte[] key) {
        this.keys = keys;
        this.cells = cells;
        this.key = key;
    }

    /** The cell under the key, or null. */
    static @Nullable Object find(
            StoreBinary store, long rootRecid, KeySerializer keys, CellSerializer cells, byte[] key) {
        TreeLookup lookup = new TreeLookup(keys, cells, key);
        Long root = ((Store) store).get(rootRecid, Serializer.RECID);
        if (root == null) {
            throw new DBException.DataCorruption("the tree has no root");
        }
        long node = root;
        while (node != DONE) {
            node = store.getBinaryLong(node, lookup);
        }
        return lookup.cell;
    }

    /** Reads a node: the number of the node to look at next, or that this was the last. */
    @Override
    public long get(DataInput2 input, int size) throws IOException {
        int head = DataIO.parity1Get(input.unpackInt()) >>> 1;
        int count = head >>> FLAG_BITS;
        if (count == 0) {
            return DONE;
        }
        boolean rightEdge = (head & RIGHT_EDGE) != 0;
        int left = (head & LEFT_EDGE) != 0 ? 1 : 0;
        int right = rightEdge ? 1 : 0;
        long link = rightEdge ? 0 : input.unpackLong();
        int position = keys.valueArrayBinarySearch(key, input, count, keys);
        if ((head & DIRECTORY) != 0) {
            int child = Math.max(0, (position < 0 ? -position - 1 : position) - 1 + left);
            if (child >= count - 1 + left + right) {
                return link;
            }
            input.unpackLongSkip(child);
            return input.unpackLong();
        }
        int values = count - 2 + left + right + (head & LAST_KEY_TWICE);
        return readLeaf(input, position, count, values, left, rightEdge ? DONE : link);
    }

    private long readLeaf(DataInput2 input, int position, int count, int values, int left, long next)
            throws IOException {
        if (position < 1 - left) {
            // Not here; behind the last key it may be in the node to the right.
            return position < -count ? next : DONE;
        }
        if (position >= values + 1) {
            return position == values + 1 && next != DONE ? DONE : next;
        }
        int value = position - 1 + left;
        if (value < values) {
            cell = cells.valueArrayBinaryGet(input, values, value);
        }
        return DONE;
    }
}
