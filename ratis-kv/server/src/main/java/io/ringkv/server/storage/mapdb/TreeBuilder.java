package io.ringkv.server.storage.mapdb;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.mapdb.DBException;

/**
 * Fills an empty tree from keys in ascending order. It keeps the rightmost node of each level in memory, and writes
 * every node once. Not thread-safe.
 */
final class TreeBuilder {

    /** Nodes get some room, so that the next put does not split them. */
    private static final int FULL_KEYS = TreeNode.SPLIT_KEYS - 2;

    private static final int FULL_BYTES = TreeNode.SPLIT_BYTES * 3 / 4;

    private final ChecksummedStore store;
    private final RecordTree tree;

    /** From the leaf up to the root. */
    private final List<OpenNode> levels = new ArrayList<>();

    private record OpenNode(long recid, TreeNode node) {}

    TreeBuilder(ChecksummedStore store, RecordTree tree) {
        this.store = store;
        this.tree = tree;
        levels.add(new OpenNode(tree.root(), TreeNode.emptyRoot()));
    }

    /** Adds a key that is greater than all before it. */
    void add(byte[] key, Object cell) {
        TreeNode leaf = levels.get(0).node();
        if (leaf.keyCount() > 0 && Arrays.compareUnsigned(key, leaf.lastKey()) <= 0) {
            throw new DBException.NotSorted();
        }
        leaf.put(key, cell);
        for (int level = 0; levels.get(level).node().exceeds(FULL_KEYS, FULL_BYTES); level++) {
            OpenNode full = levels.get(level);
            long right = store.preallocate();
            levels.set(level, new OpenNode(right, full.node().split(full.node().keyCount(), right)));
            write(full);
            if (level + 1 == levels.size()) {
                levels.add(new OpenNode(store.preallocate(), TreeNode.rootAbove(full.recid())));
            }
            levels.get(level + 1).node().addChild(key, right);
        }
    }

    /** Writes the remaining nodes. */
    void finish() {
        levels.forEach(this::write);
        tree.setRoot(levels.get(levels.size() - 1).recid());
    }

    private void write(OpenNode open) {
        store.update(open.recid(), open.node(), TreeNode.SERIALIZER);
    }
}
