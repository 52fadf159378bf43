package io.ringkv.server.storage.mapdb;

import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.mapdb.BTreeMap;
import org.mapdb.DBException;
import org.mapdb.Serializer;

/**
 * Reads and writes the nodes of a MapDB {@link BTreeMap} directly, and leaves only iteration to MapDB. MapDB's own put
 * decodes every node on the way and the leaf twice, and has one size limit for leaves and directories. The tree remains
 * one that MapDB can read and write.
 *
 * <p>One writer and any number of readers. A split stores the new right node first, then the left one that links to it,
 * then the parent, so a reader can reach every key at every step.
 */
final class RecordTree {

    private final ChecksummedStore store;
    private final BTreeMap<byte[], Object> map;
    private volatile long root;

    /** Takes over a map, which must not be written to by other means afterwards. */
    RecordTree(ChecksummedStore store, BTreeMap<byte[], Object> map) {
        this.store = store;
        this.map = map;
        this.root = read(map.getRootRecidRecid(), Serializer.RECID);
    }

    /** The cell of the key, or null. */
    @Nullable
    Object get(byte[] key) {
        return TreeLookup.descend(store, root, key).cell();
    }

    /** Iterates in key order, from the first key at or after {@code from}. */
    Iterator<? extends Map.Entry<byte[], Object>> entries(byte[] from) {
        return map.entryIterator(from, true, null, false);
    }

    /** Sets the cell of a key, and returns the former one. */
    @Nullable
    Object put(byte[] key, Object cell) {
        TreeLookup path = TreeLookup.descend(store, root, key);
        int level = path.depth();
        long recid = path.nodeAt(level);
        TreeNode node = read(recid, TreeNode.SERIALIZER);
        node.put(key, cell);
        while (node.exceeds(TreeNode.SPLIT_KEYS, TreeNode.SPLIT_BYTES)) {
            long right = store.preallocate();
            store.update(right, node.split((node.keyCount() + 1) / 2, right), TreeNode.SERIALIZER);
            store.update(recid, node, TreeNode.SERIALIZER);
            byte[] bound = node.lastKey();
            if (level == 0) {
                TreeNode top = TreeNode.rootAbove(recid);
                top.addChild(bound, right);
                setRoot(store.put(top, TreeNode.SERIALIZER));
                return path.cell();
            }
            recid = path.nodeAt(--level);
            node = read(recid, TreeNode.SERIALIZER);
            node.addChild(bound, right);
        }
        store.update(recid, node, TreeNode.SERIALIZER);
        return path.cell();
    }

    /** Removes a key, and returns its cell. Emptied leaves stay in the tree. */
    @Nullable
    Object remove(byte[] key) {
        TreeLookup path = TreeLookup.descend(store, root, key);
        if (path.cell() != null) {
            long recid = path.nodeAt(path.depth());
            TreeNode leaf = read(recid, TreeNode.SERIALIZER);
            leaf.remove(key);
            store.update(recid, leaf, TreeNode.SERIALIZER);
        }
        return path.cell();
    }

    long root() {
        return root;
    }

    void setRoot(long recid) {
        store.update(map.getRootRecidRecid(), recid, Serializer.RECID);
        root = recid;
    }

    private <T> T read(long recid, Serializer<T> serializer) {
        T found = store.get(recid, serializer);
        if (found == null) {
            throw new DBException.DataCorruption("STORE_CORRUPT: record " + recid + " of the tree is missing");
        }
        return found;
    }
}
