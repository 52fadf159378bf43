package io.ringkv.store.storage.repair;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.table.DiskError;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.Run;
import io.ringkv.store.storage.table.Slice;
import io.ringkv.store.storage.table.Table;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Iterates over the records and tombstones of a run, and skips the damaged blocks. Not thread-safe. */
final class ReadableEntries implements StoreCursor {
    private final Iterator<Slice> slices;
    private final KeyRange range;
    private final Consumer<KeyRange> holes;
    private @Nullable Table table;
    private @Nullable StoreCursor cursor;

    /** What is left of the current slice. */
    private KeyRange rest = new KeyRange(KeyRange.ALL.end(), KeyRange.ALL.end());

    /** @param holes is told each range that is skipped, before the entry that follows it */
    ReadableEntries(Run run, KeyRange range, Consumer<KeyRange> holes) {
        this.slices = run.overlapping(range).iterator();
        this.range = range;
        this.holes = holes;
    }

    @Override
    public boolean next() {
        while (!rest.isEmpty() || slices.hasNext()) {
            if (rest.isEmpty()) {
                Slice slice = slices.next();
                table = slice.table();
                rest = slice.range().intersection(range);
                cursor = null;
            } else if (nextInSlice()) {
                return true;
            }
        }
        return false;
    }

    private boolean nextInSlice() {
        try {
            cursor = cursor == null ? Objects.requireNonNull(table).store.cursor(rest.from()) : cursor;
            boolean isFound = cursor.next() && rest.contains(cursor.key());
            rest = new KeyRange(isFound ? KeyRange.after(cursor.key()) : rest.end(), rest.end());
            return isFound;
        } catch (StoreException e) {
            if (!DiskError.isDamage(e)) {
                throw e;
            }
            byte[] end = cursor != null && cursor.skipDamage() ? KeyRange.after(cursor.key()) : rest.end();
            holes.accept(new KeyRange(rest.from(), end).intersection(rest));
            rest = new KeyRange(end, rest.end());
            return false;
        }
    }

    @Override
    public byte[] key() {
        return Objects.requireNonNull(cursor).key();
    }

    @Override
    public byte[] record() {
        return Objects.requireNonNull(cursor).record();
    }
}
