package io.ringkv.server.engine;

import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.RecordSource;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.buffer.WriteBuffer;
import java.io.IOException;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the {@link Layers} a write goes to, and moves records down. Used only under the engine's lock.
 *
 * <p>A put goes to the buffer if the budget has room, and otherwise straight to the store, as does a delete. While a
 * snapshot is written, buffer and store are frozen and all writes go to an overlay. Afterwards the overlay drains into
 * them, so a data set that fits the buffer does not touch the store at all. The buffer drains into the store when the
 * budget asks for its memory, and on closing.
 *
 * <p>Two rules let readers, which look from top to bottom, run concurrently:
 *
 * <ul>
 *   <li>A write removes its key from higher layers only after a lower layer has the new record.
 *   <li>Draining copies records in key order and removes none. The drained layer is then dropped as a whole, and the
 *       engine must publish the new layers before the next write.
 * </ul>
 */
final class LayeredStore implements RecordSource {

    /** Bounds the time to grow the hash table of a buffer, and to flush it on closing. */
    private static final long MAX_BUFFER_BYTES = 256L << 20;

    /** Ends a slice of large records early. */
    private static final long MAX_SLICE_BYTES = 1L << 20;

    private final WriteBufferBudget budget;
    private final Runnable onFlushRequest;
    private Layers layers;
    private boolean frozen;
    private @Nullable StoreCursor overlayDrain;
    private @Nullable StoreCursor bufferDrain;
    private volatile @Nullable WriteBuffer flushRequested;
    private long refusedBytes;

    /** @param onFlushRequest arranges for {@link #drain} to be called; runs on any thread and must not block */
    LayeredStore(StoreHandle store, WriteBufferBudget budget, Runnable onFlushRequest) {
        this.budget = budget;
        this.onFlushRequest = onFlushRequest;
        this.layers = new Layers(null, new WriteBuffer(this::growBuffer), store);
    }

    /** The current layers: the same object until one of them is added, replaced or dropped. */
    Layers layers() {
        return layers;
    }

    private boolean growBuffer(long bytes) {
        WriteBuffer buffer = layers.buffer();
        if (buffer.bytes() + bytes > MAX_BUFFER_BYTES || !budget.tryReserve(bytes)) {
            return false;
        }
        if (buffer.bytes() == 0) {
            budget.register(buffer, () -> {
                flushRequested = buffer;
                onFlushRequest.run();
            });
        }
        return true;
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return layers.getUncached(key);
    }

    /** Writes the changes of an entry. Readers see them as pending changes until this returns. */
    void write(ChangeSet changes) {
        WriteBuffer overlay = layers.overlay();
        if (frozen) {
            changes.forEach(Objects.requireNonNull(overlay)::put);
            return;
        }
        changes.forEach((key, record) -> {
            writeBelowOverlay(key, record);
            if (overlay != null) {
                overlay.remove(key);
            }
        });
        if (refusedBytes > 0) {
            budget.noteRefused(refusedBytes);
            refusedBytes = 0;
        }
    }

    private void writeBelowOverlay(byte[] key, byte[] record) {
        if (ChangeSet.isTombstone(record)) {
            layers.store().cached().remove(key);
        } else if (bufferDrain != null) {
            layers.store().cached().put(key, record);
        } else if (layers.buffer().put(key, record)) {
            return;
        } else {
            refusedBytes += key.length + record.length;
            layers.store().cached().put(key, record);
        }
        layers.buffer().remove(key);
    }

    /** Freezes buffer and store, and returns them: from now on, writes go to an overlay. */
    Layers freeze() {
        Layers below = layers;
        if (below.overlay() != null) {
            throw new IllegalStateException("The store still has an overlay.");
        }
        layers = new Layers(new WriteBuffer(this::growOverlay), below.buffer(), below.store());
        frozen = true;
        return below;
    }

    /** A write to the overlay has nowhere else to go; the engine waits beforehand if there is no room. */
    private boolean growOverlay(long bytes) {
        budget.reserve(bytes);
        return true;
    }

    /** Heap used by the overlay. */
    long overlayBytes() {
        WriteBuffer overlay = layers.overlay();
        return overlay == null ? 0 : overlay.bytes();
    }

    /** The size that the overlay may reach: all of the budget that nothing else uses. */
    long overlayLimitBytes() {
        return Math.min(MAX_BUFFER_BYTES, budget.limitBytes() - budget.usedBytes() + overlayBytes());
    }

    /**
     * Replaces the frozen store with one that holds the records of the frozen layers.
     *
     * @return the old store, to be discarded once no reader can reach it
     */
    StoreHandle exchangeStore(StoreHandle rebuilt) {
        StoreHandle former = layers.store();
        layers = new Layers(layers.overlay(), layers.buffer(), rebuilt);
        return former;
    }

    /** Ends the freeze; the overlay can be drained now. */
    void unfreeze() {
        if (frozen) {
            frozen = false;
            overlayDrain = Objects.requireNonNull(layers.overlay()).cursor(new byte[0]);
        }
    }

    /** Whether {@link #drain} has work to do. */
    boolean isDraining() {
        return !frozen && (overlayDrain != null || flushRequested == layers.buffer());
    }

    /** Moves at most this many records down: from the overlay if there is one, and otherwise from the buffer. */
    void drain(int records) {
        if (!isDraining()) {
            return;
        }
        if (overlayDrain != null) {
            if (copySlice(overlayDrain, records, this::writeBelowOverlay)) {
                budget.release(Objects.requireNonNull(layers.overlay()));
                layers = new Layers(null, layers.buffer(), layers.store());
                overlayDrain = null;
            }
            return;
        }
        if (bufferDrain == null) {
            bufferDrain = layers.buffer().cursor(new byte[0]);
        }
        if (copySlice(bufferDrain, records, layers.store().cached()::put)) {
            budget.release(layers.buffer());
            layers = new Layers(null, new WriteBuffer(this::growBuffer), layers.store());
            bufferDrain = null;
            flushRequested = null;
        }
    }

    /** Returns whether the cursor is exhausted. */
    private static boolean copySlice(StoreCursor from, int records, BiConsumer<byte[], byte[]> to) {
        long bytes = 0;
        for (int i = 0; i < records && bytes < MAX_SLICE_BYTES; i++) {
            if (!from.next()) {
                return true;
            }
            to.accept(from.key(), from.record());
            bytes += from.key().length + from.record().length;
        }
        return false;
    }

    /**
     * Moves all records into the store and closes it cleanly, so that it can be reopened.
     *
     * @return false if a reader did not finish in time. Closing would unmap memory that the reader uses, so the store
     *     is rebuilt at the next start instead
     */
    boolean closeClean(long timeoutMillis) throws IOException {
        try {
            unfreeze();
            while (layers.overlay() != null || layers.buffer().bytes() > 0) {
                flushRequested = layers.buffer();
                drain(Integer.MAX_VALUE);
            }
        } catch (RuntimeException | Error e) {
            discard();
            throw e;
        }
        boolean quiet = layers.store().retire(timeoutMillis);
        if (quiet) {
            layers.store().store().closeClean();
        }
        return quiet;
    }

    /** Returns the buffers' memory to the budget, and deletes the store once it has no readers. */
    void discard() {
        Layers last = layers;
        // A closed engine may stay reachable, and must not keep memory that the budget no longer counts.
        layers = new Layers(null, new WriteBuffer(bytes -> false), last.store());
        overlayDrain = null;
        bufferDrain = null;
        flushRequested = null;
        WriteBuffer overlay = last.overlay();
        if (overlay != null) {
            budget.release(overlay);
        }
        budget.release(last.buffer());
        last.store().discardWhenUnused();
    }
}
