package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.buffer.MergedCursor;
import io.ringkv.server.storage.buffer.WriteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The places that hold a replica's records, from top to bottom. The highest layer that has a key decides its record.
 *
 * @param overlay records and tombstones written during a snapshot; null once they have moved down
 * @param buffer records that have not been written to the store
 * @param store all other records; to be acquired before use
 */
record Layers(@Nullable WriteBuffer overlay, WriteBuffer buffer, StoreHandle store) {

    /** The record of an internal key, or null. */
    byte @Nullable [] get(byte[] key) {
        byte[] found = buffered(key);
        return found == null ? store.cached().get(key) : unlessDeleted(found);
    }

    /** Like {@link #get}, for applying entries: writes neither pay for filling the read cache nor displace what is read. */
    byte @Nullable [] getUncached(byte[] key) {
        byte[] found = buffered(key);
        return found == null ? store.store().get(key) : unlessDeleted(found);
    }

    private static byte @Nullable [] unlessDeleted(byte[] record) {
        return ChangeSet.isTombstone(record) ? null : record;
    }

    /** The record or tombstone of an internal key; null if only the store knows. */
    byte @Nullable [] onHeap(byte[] key) {
        byte[] found = buffered(key);
        return found != null ? found : store.cached().getIfCached(key);
    }

    private byte @Nullable [] buffered(byte[] key) {
        byte[] found = overlay == null ? null : overlay.get(key);
        return found != null ? found : buffer.get(key);
    }

    /** A cursor before the first key at or after {@code from}. */
    StoreCursor cursor(byte[] from) {
        StoreCursor below = MergedCursor.of(buffer.cursor(from), store.store().cursor(from));
        return overlay == null ? below : MergedCursor.of(overlay.cursor(from), below);
    }
}
