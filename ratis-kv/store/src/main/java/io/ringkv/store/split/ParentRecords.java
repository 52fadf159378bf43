package io.ringkv.store.split;

import io.ringkv.shard.InternalKey;
import io.ringkv.store.query.SplitQueries;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.table.KeyRange;
import java.util.Collections;
import java.util.Iterator;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Iterates over the selected records, and holds the parent's store only for one slice at a time. */
final class ParentRecords implements StoreCursor {
    private final ShardReader parent;
    private final Function<ShardView, BiFunction<byte[], byte[], byte @Nullable []>> selection;
    private final byte lastKind;
    private byte[] next;
    private Iterator<Map.Entry<byte[], byte[]>> slice = Collections.emptyIterator();
    private Map.Entry<byte[], byte[]> current;

    private int slicesLeft;

    /** All records of one kind. */
    ParentRecords(
            ShardReader parent,
            byte kind,
            Function<ShardView, BiFunction<byte[], byte[], byte @Nullable []>> selection) {
        this(parent, new byte[] {kind}, kind, Integer.MAX_VALUE, selection);
    }

    ParentRecords(
            ShardReader parent,
            byte[] from,
            byte lastKind,
            int slicesMax,
            Function<ShardView, BiFunction<byte[], byte[], byte @Nullable []>> selection) {
        this.parent = parent;
        this.selection = selection;
        this.lastKind = lastKind;
        this.next = from;
        this.slicesLeft = slicesMax;
        this.current = Map.entry(next, next);
    }

    @Override
    public boolean next() {
        while (!slice.hasNext() && next[0] <= lastKind && slicesLeft-- > 0) {
            byte[] from = next;
            Function<ShardView, SplitQueries.Slice> query =
                    view -> SplitQueries.slice(view, from, selection.apply(view));
            // A cursor may miss a record that is rewritten meanwhile, and a bucket must be read with its saved
            // copy.
            boolean isRewritten = from[0] == InternalKey.META || from[0] == InternalKey.IDEMPOTENCY;
            SplitQueries.Slice read = isRewritten ? parent.query(query) : parent.queryUnchanging(query);
            slice = read.records().iterator();
            // For the same reason, each kind is read from its start and not from the first key that this slice saw.
            next = read.next().length > 0 && read.next()[0] == from[0]
                    ? read.next()
                    : new byte[] {(byte) (from[0] + 1)};
        }
        boolean moves = slice.hasNext();
        current = moves ? slice.next() : current;
        return moves;
    }

    @Override
    public byte[] key() {
        return current.getKey();
    }

    @Override
    public byte[] record() {
        return current.getValue();
    }

    /** The key from which another cursor continues after this one. */
    byte[] firstUnread() {
        return slice.hasNext() ? KeyRange.after(current.getKey()) : next;
    }
}
