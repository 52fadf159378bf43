package io.ringkv.server.storage.buffer;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.util.Arrays;

/**
 * Iterates over two layers in key order. A record of the upper layer replaces that of the lower one, and a tombstone in
 * the upper layer hides the key. Not thread-safe.
 */
public final class MergedCursor implements StoreCursor {

    private final StoreCursor upper;
    private final StoreCursor lower;
    private boolean upperHasKey;
    private boolean lowerHasKey;
    private byte[] key = new byte[0];
    private byte[] record = key;

    private MergedCursor(StoreCursor upper, StoreCursor lower) {
        this.upper = upper;
        this.lower = lower;
        this.upperHasKey = true;
        this.lowerHasKey = lower.next();
    }

    /** Merges two cursors that have not been moved yet. The lower one must not return tombstones. */
    public static StoreCursor of(StoreCursor upper, StoreCursor lower) {
        return upper.next() ? new MergedCursor(upper, lower) : lower;
    }

    @Override
    public boolean next() {
        while (upperHasKey || lowerHasKey) {
            int order = !upperHasKey ? 1 : !lowerHasKey ? -1 : Arrays.compareUnsigned(upper.key(), lower.key());
            StoreCursor first = order <= 0 ? upper : lower;
            key = first.key();
            record = first.record();
            if (order <= 0) {
                upperHasKey = upper.next();
            }
            if (order >= 0) {
                lowerHasKey = lower.next();
            }
            if (order > 0 || !ChangeSet.isTombstone(record)) {
                return true;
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
        return record;
    }
}
