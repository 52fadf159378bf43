package io.ringkv.server.storage.table;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import java.util.function.BooleanSupplier;

/** Iterates over the records of a range, and uses and extends the {@link EmptyRanges} when it meets many tombstones. Not thread-safe. */
final class RecordCursor implements StoreCursor {
    /** Skipping fewer tombstones in a row costs less than starting again at another key. */
    private static final int LONG_RUN = 64;

    private final Layers layers;
    private final byte[] end;
    private final EmptyRanges empty;
    private final BooleanSupplier seesNewestBuffer;
    private StoreCursor entries;

    /** @param seesNewestBuffer whether the layers have the buffer that puts go to. Otherwise they cannot show that a range is empty now */
    RecordCursor(Layers layers, KeyRange range, EmptyRanges empty, BooleanSupplier seesNewestBuffer) {
        this.layers = layers;
        this.end = range.end();
        this.empty = empty;
        this.seesNewestBuffer = seesNewestBuffer;
        this.entries = layers.entries(range, true);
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
        EmptyRanges.Probe probe = empty.begin(entries.key());
        byte[] searchedTo = null;
        try {
            boolean isCurrent = seesNewestBuffer.getAsBoolean();
            boolean found = search(entries.key());
            searchedTo = !isCurrent ? null : found ? entries.key() : end;
            return found;
        } finally {
            empty.end(probe, searchedTo);
        }
    }

    /** Starts with new cursors, because the old ones may have passed a key that was put before the probe began. */
    private boolean search(byte[] from) {
        byte[] known = empty.endOfRangeAt(from);
        entries = layers.entries(new KeyRange(known == null ? from : known, end), true);
        for (int skipped = 1; entries.next(); skipped++) {
            if (!ChangeSet.isTombstone(entries.record())) {
                return true;
            }
            known = skipped % LONG_RUN == 0 ? empty.endOfRangeAt(entries.key()) : null;
            if (known != null) {
                entries = layers.entries(new KeyRange(known, end), true);
            }
        }
        return false;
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
