package io.ringkv.store.engine;

import io.ringkv.common.id.ClientId;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.Digest;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TableUsage;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.Tier;
import io.ringkv.store.storage.buffer.MergedCursor;
import io.ringkv.store.storage.table.KeyRange;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.Layers;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state after one entry, as readers see it: pending changes on top of the layers.
 *
 * <p>An entry thus becomes visible atomically and without blocking: its changes are published as pending in one step,
 * written to the lower layers one by one, and dropped once all are written. The lower layers may run ahead of the view,
 * so a read of more than one key must check that the view is still the newest (see {@link VisibleState}); a read of one
 * key need not.
 *
 * @param store all records but the pending ones
 * @param layers those of the store, in the view of a reader that has acquired them; otherwise null
 * @param pending changes of the newest entry while they are being moved
 * @param position last applied entry
 * @param meta the shard's meta, null before its first entry
 * @param counts sizes
 */
record StateView(
        LayeredStore store,
        @Nullable Layers layers,
        ChangeSet pending,
        Position position,
        @Nullable ShardMeta meta,
        Counts counts) {

    /**
     * Sizes of the state.
     *
     * @param keys number of users' keys
     * @param dataBytes bytes of all records
     * @param sessions number of sessions
     * @param sessionBytes what they count for
     * @param sessionOwners a live view, which may be ahead of this state
     * @param usage a live view too
     * @param contents digest of records and sessions
     * @param summary transactions, history and expiry
     */
    record Counts(
            long keys,
            long dataBytes,
            int sessions,
            long sessionBytes,
            Map<Long, ClientId> sessionOwners,
            TableUsage usage,
            Digest contents,
            ShardSummary summary) {
        static Counts of(ShardState state) {
            return new Counts(
                    state.keys() - state.internalCounts().records(),
                    state.dataBytes(),
                    state.sessions().size(),
                    state.sessions().bytes(),
                    state.sessions().owners(),
                    state.sessions().usage(),
                    state.contentsDigest(),
                    state.summary());
        }
    }

    /** The record of an internal key, or null. */
    byte @Nullable [] record(byte[] key) {
        byte[] found = pending.get(key);
        if (found == null) {
            return Objects.requireNonNull(layers).get(key);
        }
        return ChangeSet.isTombstone(found) ? null : found;
    }

    /** The record or tombstone of an internal key; null if reading it could wait for the disk. */
    byte @Nullable [] inMemory(byte[] key) {
        byte[] found = pending.get(key);
        return found != null ? found : Objects.requireNonNull(layers).tryGet(key, Tier.PAGE_CACHE);
    }

    /** Like {@link #inMemory}, but makes no system call. */
    byte @Nullable [] onHeap(byte[] key) {
        byte[] found = pending.get(key);
        return found != null ? found : Objects.requireNonNull(layers).tryGet(key, Tier.HEAP);
    }

    /** A cursor over the records from a key up to, and without, another; to the last one if that is null. */
    StoreCursor cursor(byte[] from, byte @Nullable [] end) {
        StoreCursor stored = store.cursor(
                Objects.requireNonNull(layers), new KeyRange(from, end == null ? KeyRange.ALL.end() : end));
        return pending.isEmpty()
                ? stored
                : new MergedCursor(List.of(new PendingCursor(pending.map().tailMap(from, true)), stored), end, false);
    }

    /** The same records from the highest down. */
    StoreCursor reverseCursor(byte[] from, byte[] end) {
        StoreCursor stored = store.cursor(Objects.requireNonNull(layers), new KeyRange(from, end), true);
        return pending.isEmpty()
                ? stored
                : new MergedCursor(
                        List.of(
                                new PendingCursor(
                                        pending.map().headMap(end, false).descendingMap()),
                                stored),
                        from,
                        false,
                        true);
    }

    private static final class PendingCursor implements StoreCursor {
        private final Iterator<Map.Entry<byte[], byte[]>> changes;
        private Map.Entry<byte[], byte[]> change = Map.entry(new byte[0], new byte[0]);

        PendingCursor(Map<byte[], byte[]> sorted) {
            this.changes = sorted.entrySet().iterator();
        }

        @Override
        public boolean next() {
            if (!changes.hasNext()) {
                return false;
            }
            change = changes.next();
            return true;
        }

        @Override
        public byte[] key() {
            return change.getKey();
        }

        @Override
        public byte[] record() {
            return change.getValue();
        }
    }

    /** The same state with its pending changes moved down. */
    StateView settled() {
        return new StateView(store, layers, ChangeSet.EMPTY, position, meta, counts);
    }

    /** The same state for a reader. */
    StateView with(Layers other) {
        return new StateView(store, other, pending, position, meta, counts);
    }

    /** Digest of the whole state. */
    Digest digest() {
        return ShardState.digestOf(counts.contents(), meta);
    }

    EngineStats stats() {
        Digest digest = digest();
        return new EngineStats(
                counts.keys(),
                counts.dataBytes(),
                counts.sessions(),
                counts.sessionBytes(),
                digest.high(),
                digest.low());
    }
}
