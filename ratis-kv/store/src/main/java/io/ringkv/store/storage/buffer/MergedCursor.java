package io.ringkv.store.storage.buffer;

import io.ringkv.shard.ChangeSet;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Iterates over several layers in key order. The first layer that has a key decides its record. Not thread-safe. */
public final class MergedCursor implements StoreCursor {
    private final List<StoreCursor> layers;
    private final byte @Nullable [] end;
    private final boolean keepsTombstones;
    private final int direction;
    private byte[] key = new byte[0];
    private byte[] record = key;
    private @Nullable StoreCursor source;

    /**
     * Merges cursors that have not been moved yet.
     *
     * @param end the first key that is not wanted, so that the tombstones from there on need not be skipped; null for
     *     none
     */
    public MergedCursor(List<StoreCursor> layers, byte @Nullable [] end, boolean keepsTombstones) {
        this(layers, end, keepsTombstones, false);
    }

    /** @param reverse whether the layers descend; {@code end} is then the lowest key that is wanted */
    public MergedCursor(List<StoreCursor> layers, byte @Nullable [] end, boolean keepsTombstones, boolean reverse) {
        this.direction = reverse ? -1 : 1;
        this.layers = new ArrayList<>(layers);
        this.end = end;
        this.keepsTombstones = keepsTombstones;
    }

    @Override
    public boolean next() {
        do {
            StoreCursor least = null;
            for (int at = layers.size() - 1; at >= 0; at--) {
                StoreCursor layer = layers.get(at);
                if ((key.length == 0 || Arrays.equals(layer.key(), key)) && !layer.next()) {
                    layers.remove(at);
                } else if (least == null || direction * Arrays.compareUnsigned(layer.key(), least.key()) <= 0) {
                    least = layer;
                }
            }
            if (least == null || (end != null && (Arrays.compareUnsigned(least.key(), end) >= 0) == (direction > 0))) {
                layers.clear();
                return false;
            }
            source = least;
            key = least.key();
            record = least.record();
        } while (!keepsTombstones && ChangeSet.isTombstone(record));
        return true;
    }

    /** The layer that has decided the current record; null before the first. */
    public @Nullable StoreCursor source() {
        return source;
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
