package io.ringkv.store.read;

import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardSummary;
import io.ringkv.store.storage.KeyCounts;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import org.jspecify.annotations.Nullable;

/**
 * One state of a shard, with all its records. A query may find records missing or too new if an entry is applied
 * meanwhile. It must not throw then; its result is dropped and it runs again.
 */
public interface ShardView {
    ShardMeta meta();

    ShardSummary summary();

    /** The record of an internal key, or null. */
    byte @Nullable [] record(byte[] key);

    /**
     * A cursor over the internal keys from one up to, and without, another. A near end saves skipping the deleted keys
     * after it.
     */
    StoreCursor cursor(byte[] from, byte @Nullable [] end);

    /** A cursor from an internal key to the end of its kind. */
    default StoreCursor cursor(byte[] from) {
        return cursor(from, new byte[] {(byte) (from[0] + 1)});
    }

    /** Like {@link #cursor(byte[], byte[])}, from the highest key down. */
    StoreCursor reverseCursor(byte[] from, byte[] end);

    /** Counts the first records from one key up to another, as many as a bounded read reaches. */
    default KeyCounts.Counted count(byte[] from, byte[] end) {
        return new KeyCounts().count(this, from, end, this::cursor);
    }
}
