package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.RecordSource;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The records from the writer's side: a store, and above it an overlay from when a snapshot begins until its writes are all
 * in the store. Used under the engine's lock only.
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

    /** Takes the changes of an entry, which are visible as pending until this returns. */
    void write(ChangeSet changes) {
        Overlay above = overlay;
        if (above != null && !draining) {
            changes.forEach(above::put);
            return;
        }
        changes.forEach((key, record) -> {
            Overlay.write(base.store(), key, record);
            if (above != null) {
                // Else draining would bring the older record back.
                above.replace(key, record);
            }
        });
    }

    /** From now on the store stands still and writes go to an overlay. */
    void freeze() {
        if (overlay != null) {
            throw new IllegalStateException("The store is frozen already.");
        }
        overlay = new Overlay();
        draining = false;
    }

    /**
     * Replaces the frozen store by another one with the same records. A reader that still uses the former one misses nothing: what
     * was written since is in the overlay, which keeps its records while they are moved down.
     *
     * @return the former store, to be discarded when nobody can come upon it any more
     */
    StoreHandle exchangeBase(StoreHandle same) {
        StoreHandle former = base;
        base = same;
        return former;
    }

    /** The store may change again; the overlay is to be moved into it. */
    void beginDraining() {
        draining = overlay != null;
    }

    boolean isDraining() {
        return draining;
    }

    /** Heap taken by writes while the store stands still. */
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
     * Moves all of the overlay into the store and closes it, to be opened again as it is.
     *
     * @return false if a reader did not leave in time. To close it then would unmap memory under that reader; it is rebuilt at the
     *     next start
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
