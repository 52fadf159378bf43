package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.mapdb.DBException;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.StoreBinaryGetLong;

/**
 * One descent from the root to the leaf of a key. It searches the bytes of each {@link TreeNode} without decoding them,
 * and follows the link of a node that was split meanwhile. Not thread-safe.
 */
final class TreeLookup implements StoreBinaryGetLong {

    private static final long DONE = -1;
    private static final CellSerializer CELLS = new CellSerializer();

    private final byte[] key;
    private long[] path = new long[6];
    private int[] keyOffsets = new int[48];
    private int depth;
    private @Nullable Object cell;

    private TreeLookup(byte[] key) {
        this.key = key;
    }

    static TreeLookup descend(ChecksummedStore store, long root, byte[] key) {
        TreeLookup lookup = new TreeLookup(key);
        for (long node = root; node != DONE; node = store.getBinaryLong(node, lookup)) {
            if (node <= 0) {
                throw new DBException.DataCorruption("STORE_CORRUPT: a node of the tree is missing");
            }
            if (lookup.depth == lookup.path.length) {
                lookup.path = Arrays.copyOf(lookup.path, 2 * lookup.depth);
            }
            lookup.path[lookup.depth] = node;
        }
        return lookup;
    }

    /** The cell of the key, or null. */
    @Nullable
    Object cell() {
        return cell;
    }

    /** The number of directories above the leaf. */
    int depth() {
        return depth;
    }

    /** The record id of the node on the way to the key, from 0 for the root to {@link #depth} for the leaf. */
    long nodeAt(int level) {
        return path[level];
    }

    /** Searches a node, and returns the next one to search. */
    @Override
    public long get(DataInput2 input, int size) throws IOException {
        int head = DataIO.parity1Get(input.unpackInt()) >>> 1;
        if (head >>> TreeNode.FLAG_BITS == 0) {
            return DONE;
        }
        boolean rightEdge = (head & TreeNode.RIGHT_EDGE) != 0;
        long link = rightEdge ? DONE : input.unpackLong();
        int count = input.unpackInt();
        int found = search(input, count);
        if (found < -count && !rightEdge) {
            return link;
        }
        if ((head & TreeNode.DIRECTORY) != 0) {
            input.unpackLongSkip(Math.max(0, TreeNode.valueIndex(head, found < 0 ? -found - 1 : found)));
            depth++;
            return input.unpackLong();
        }
        int value = TreeNode.valueIndex(head, found);
        int values = TreeNode.valueCount(head, count);
        if (value >= 0 && value < values) {
            cell = CELLS.valueArrayBinaryGet(input, values, value);
        }
        return DONE;
    }

    /** The result is that of {@link Arrays#binarySearch}. Leaves the input behind the last key. */
    private int search(DataInput2 input, int count) throws IOException {
        byte[] node = input.internalByteArray();
        if (keyOffsets.length < count) {
            keyOffsets = new int[count];
        }
        for (int i = 0; i < count; i++) {
            keyOffsets[i] = input.getPos();
            input.skipBytes(input.unpackInt());
        }
        int end = input.getPos();
        int low = 0;
        int high = count - 1;
        int order = 1;
        while (low <= high && order != 0) {
            int middle = (low + high) >>> 1;
            input.setPos(keyOffsets[middle]);
            int length = input.unpackInt();
            order = Arrays.compareUnsigned(key, 0, key.length, node, input.getPos(), input.getPos() + length);
            if (order < 0) {
                high = middle - 1;
            } else {
                low = middle + 1;
            }
        }
        input.setPos(end);
        return order == 0 ? low - 1 : -low - 1;
    }
}
