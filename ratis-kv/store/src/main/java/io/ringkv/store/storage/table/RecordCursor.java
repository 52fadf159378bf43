package io.ringkv.store.storage.table;

import io.ringkv.shard.ChangeSet;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.function.BooleanSupplier;

/**
 * Iterates over the records of a range, and uses and extends the {@link EmptyRanges} when it meets many tombstones. Not
 * thread-safe.
 */
final class RecordCursor implements StoreCursor {
    /** Skipping fewer tombstones in a row costs less than starting again at another key. */
    private static final int LONG_RUN = 64;

    private final Layers layers;
    private final KeyRange range;
    private final boolean reverse;
    private final EmptyRanges empty;
    private final BooleanSupplier seesNewestBuffer;
    private StoreCursor entries;

    /**
     * @param seesNewestBuffer whether the layers have the buffer that puts go to. Otherwise they cannot show that a
     *     range is empty now
     */
    RecordCursor(Layers layers, KeyRange range, boolean reverse, EmptyRanges empty, BooleanSupplier seesNewestBuffer) {
        this.layers = layers;
        this.range = range;
        this.reverse = reverse;
        this.empty = empty;
        this.seesNewestBuffer = seesNewestBuffer;
        this.entries = layers.entries(range, true, reverse);
    }

    @Override
    public boolean next() {
        for (int skipped = 0; skipped < LONG_RUN; skipped++) {
            if (!entries.next()) {
                return false;
            } else if (!ChangeSet.isTombstone(entries.record())) {
                return true;
            }
        }
        byte[] first = entries.key();
        KeyRange rest = reverse ? new KeyRange(range.from(), KeyRange.after(first)) : new KeyRange(first, range.end());
        EmptyRanges.Probe probe = empty.begin(rest, reverse);
        KeyRange searched = null;
        try {
            boolean isCurrent = seesNewestBuffer.getAsBoolean();
            boolean found = search(first, rest);
            searched = !isCurrent ? null : found ? rest.before(entries.key(), reverse) : rest;
            return found;
        } finally {
            empty.end(probe, searched);
        }
    }

    /** Starts with new cursors, because the old ones may have passed a key that was put before the probe began. */
    private boolean search(byte[] first, KeyRange rest) {
        KeyRange known = empty.rangeAt(first);
        entries = layers.entries(known == null ? rest : beyond(known), true, reverse);
        for (int skipped = 1; entries.next(); skipped++) {
            if (!ChangeSet.isTombstone(entries.record())) {
                return true;
            }
            known = skipped % LONG_RUN == 0 ? empty.rangeAt(entries.key()) : null;
            if (known != null) {
                entries = layers.entries(beyond(known), true, reverse);
            }
        }
        return false;
    }

    private KeyRange beyond(KeyRange known) {
        return reverse ? new KeyRange(range.from(), known.from()) : new KeyRange(known.end(), range.end());
    }

    @Override
    public byte[] key() {
        return entries.key();
    }

    @Override
    public byte[] record() {
        return entries.record();
    }
}
