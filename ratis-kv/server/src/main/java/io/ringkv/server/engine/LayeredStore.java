package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.RecordSource;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The writer's view of the records: a store, plus an overlay from the start of a snapshot until the writes made during
 * it have been drained into the store. Used only under the engine's lock.
 */
final class LayeredStore implements RecordSource {

    private StoreHandle base;
    private @Nullable Overlay overlay;
    private boolean draining;

    LayeredStore(StoreHandle base) {
        this.base = base;
    }

    StoreHandle base() {
        return base;
    }

    @Nullable
    Overlay overlay() {
        return overlay;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        Overlay above = overlay;
        byte[] found = above == null ? null : above.get(key);
        if (found == null) {
            return base.store().get(key);
        }
        return ChangeSet.isTombstone(found) ? null : found;
    }

    /** Writes the changes of an entry. Readers see them as pending changes until this returns. */
    void write(ChangeSet changes) {
        Overlay above = overlay;
        if (above != null && !draining) {
            changes.forEach(above::put);
            return;
        }
        changes.forEach((key, record) -> {
            Overlay.write(base.store(), key, record);
            if (above != null) {
                // Otherwise draining would restore the older record.
                above.replace(key, record);
            }
        });
    }

    /** Freezes the store: from now on, writes go to an overlay. */
    void freeze() {
        if (overlay != null) {
            throw new IllegalStateException("The store is already frozen.");
        }
        overlay = new Overlay();
        draining = false;
    }

    /**
     * Replaces the frozen store with another that holds the same records. A reader that still uses the old store misses
     * nothing: newer writes are in the overlay, which keeps its records while they are drained.
     *
     * @return the old store, to be discarded once no reader can reach it
     */
    StoreHandle exchangeBase(StoreHandle same) {
        StoreHandle former = base;
        base = same;
        return former;
    }

    /** Unfreezes the store and starts draining the overlay into it. */
    void beginDraining() {
        draining = overlay != null;
    }

    boolean isDraining() {
        return draining;
    }

    /** Heap used by writes made while the store is frozen. */
    long frozenBytes() {
        Overlay above = overlay;
        return above == null || draining ? 0 : above.bytes();
    }

    /**
     * Moves some of the overlay into the store.
     *
     * @return whether the overlay is gone now
     */
    boolean drain(int records) {
        Overlay above = overlay;
        if (above != null && above.drain(base.store(), records)) {
            overlay = null;
            draining = false;
        }
        return overlay == null;
    }

    /**
     * Drains the whole overlay and closes the store cleanly, so that it can be reopened.
     *
     * @return false if a reader did not finish in time. Closing would unmap memory that the reader uses, so the store
     *     is rebuilt at the next start instead
     */
    boolean closeClean(long timeoutMillis) throws IOException {
        try {
            drain(Integer.MAX_VALUE);
        } catch (RuntimeException e) {
            base.discardWhenUnused();
            throw e;
        }
        boolean quiet = base.retire(timeoutMillis);
        if (quiet) {
            base.store().closeClean();
        }
        return quiet;
    }
}
