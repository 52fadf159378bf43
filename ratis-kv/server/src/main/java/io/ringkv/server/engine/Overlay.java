package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ShardStore;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Buffers writes on the heap while a snapshot is streamed from the frozen store. It holds the latest record or
 * tombstone of each key, and shadows the store's record for that key.
 *
 * <p>After the snapshot it is drained into the store in slices. It keeps all its records until the last slice and is
 * then dropped as a whole, so a reader that checks the overlay first and the store second never misses a key.
 *
 * <p>One writer, which holds the engine's lock, and any number of readers.
 */
final class Overlay {

    /** Conservative estimate of the heap overhead per record: node, arrays and index. */
    private static final int RECORD_OVERHEAD_BYTES = 128;

    private final ConcurrentSkipListMap<byte[], byte[]> records = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private byte @Nullable [] drainedTo;
    private long bytes;

    /** The record, a tombstone, or null when the key was not written. */
    byte @Nullable [] get(byte[] key) {
        return records.get(key);
    }

    /** Everything, for merging. */
    NavigableMap<byte[], byte[]> records() {
        return records;
    }

    /** Approximate heap usage. */
    long bytes() {
        return bytes;
    }

    /** Buffers a write. */
    void put(byte[] key, byte[] recordOrTombstone) {
        byte[] old = records.put(key, recordOrTombstone);
        bytes += recordOrTombstone.length;
        bytes += old == null ? key.length + RECORD_OVERHEAD_BYTES : -old.length;
    }

    /** Mirrors a write that went directly to the store, if the overlay has the key. */
    void replace(byte[] key, byte[] recordOrTombstone) {
        records.replace(key, recordOrTombstone);
    }

    /**
     * Moves some records into the store.
     *
     * @return whether all are moved now
     */
    boolean drain(ShardStore store, int limit) {
        // A new iterator each time: one that was kept would bring back the record it had read ahead before the last
        // write.
        NavigableMap<byte[], byte[]> rest = drainedTo == null ? records : records.tailMap(drainedTo, false);
        Iterator<Map.Entry<byte[], byte[]>> entries = rest.entrySet().iterator();
        for (int i = 0; i < limit && entries.hasNext(); i++) {
            Map.Entry<byte[], byte[]> entry = entries.next();
            write(store, entry.getKey(), entry.getValue());
            drainedTo = entry.getKey();
        }
        return !entries.hasNext();
    }

    static void write(ShardStore store, byte[] key, byte[] recordOrTombstone) {
        if (ChangeSet.isTombstone(recordOrTombstone)) {
            store.remove(key);
        } else {
            store.put(key, recordOrTombstone);
        }
    }
}
