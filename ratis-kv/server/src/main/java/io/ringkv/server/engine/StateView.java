package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.Digest;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import org.jspecify.annotations.Nullable;

/**
 * The state after one entry, as readers see it: pending changes hide the overlay, the overlay hides the store.
 *
 * <p>An entry thus becomes visible atomically and without blocking: its changes are published as pending in one step,
 * written to the lower layers one by one, and dropped once all are written. The lower layers may run ahead of the view,
 * so a read of more than one key must check that the view is still the newest (see {@link VisibleState}); a read of one
 * key need not.
 *
 * @param store records, to be acquired before use
 * @param overlay writes since a snapshot began, or null
 * @param pending changes of the newest entry while they are being moved
 * @param position last applied entry
 * @param meta the shard's meta, null before its first entry
 * @param counts sizes
 */
record StateView(
        StoreHandle store,
        @Nullable Overlay overlay,
        ChangeSet pending,
        Position position,
        @Nullable ShardMeta meta,
        Counts counts) {

    /**
     * Sizes of the state.
     *
     * @param keys number of records
     * @param dataBytes their bytes
     * @param sessions number of sessions
     * @param sessionBytes what they count for
     * @param contents digest of records and sessions
     */
    record Counts(long keys, long dataBytes, int sessions, long sessionBytes, Digest contents) {
        static Counts of(ShardState state) {
            return new Counts(
                    state.keys(),
                    state.dataBytes(),
                    state.sessions().size(),
                    state.sessions().bytes(),
                    state.contentsDigest());
        }
    }

    /** The record of an internal key, or null. */
    byte @Nullable [] record(byte[] key) {
        byte[] found = pending.get(key);
        Overlay above = overlay;
        if (found == null && above != null) {
            found = above.get(key);
        }
        if (found == null) {
            return store.store().get(key);
        }
        return ChangeSet.isTombstone(found) ? null : found;
    }

    /** The same state with its pending changes moved down. */
    StateView settled() {
        return new StateView(store, overlay, ChangeSet.EMPTY, position, meta, counts);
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
