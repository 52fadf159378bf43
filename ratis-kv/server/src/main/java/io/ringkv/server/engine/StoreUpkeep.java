package io.ringkv.server.engine;

import io.ringkv.server.engine.ReplicaEngines.Services;
import io.ringkv.server.storage.table.Checkpoint;
import io.ringkv.server.storage.table.LayeredStore;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the flushes and merges of one store. Thread-safe. A flush takes this object's lock, and then briefly that of the engine, so
 * nothing here may be called under the engine's lock.
 */
final class StoreUpkeep {
    private static final Logger LOG = LoggerFactory.getLogger(StoreUpkeep.class);

    /** What it needs from its engine. */
    interface Owner {
        /** Freezes the store between two entries, and returns the state; null if the engine has stopped using this store for good. */
        @Nullable
        Checkpoint freeze(LayeredStore store);

        /** Stops the engine, unless it has another store by now. */
        void fail(LayeredStore store, Throwable cause);
    }

    /** Uses the tables while they hold exactly the state of a checkpoint. */
    @FunctionalInterface
    interface AfterFlush<T> {
        T apply(Checkpoint checkpoint) throws IOException;
    }

    final LayeredStore store;
    private final Services services;
    private final Executor merges;
    private final Owner owner;
    private final ReentrantLock flushing = new ReentrantLock();
    private final AtomicBoolean isMergeQueued = new AtomicBoolean();
    private volatile boolean closed;

    /** Whether the last merge failed, or a restart may have interrupted it. */
    private volatile boolean isMergeOwed = true;

    /** After a failed flush, the next one waits for a snapshot or for a full budget. */
    private boolean hasFailed;

    /** @param merges runs one task at a time, for all stores of the server */
    StoreUpkeep(LayeredStore store, Services services, Executor merges, Owner owner) {
        this.store = store;
        this.services = services;
        this.merges = merges;
        this.owner = owner;
        services.budget().register(this);
    }

    long bufferedBytes() {
        return store.bufferedBytes();
    }

    boolean isClosed() {
        return closed;
    }

    /** @throws CancellationException if the engine has stopped */
    <T> T flush(boolean keepsBuffer, AfterFlush<T> then) throws IOException {
        flushing.lock();
        try (Uninterrupted unused = new Uninterrupted()) {

            Checkpoint checkpoint = closed ? null : owner.freeze(store);
            if (checkpoint == null) {
                close();
                throw new CancellationException("The engine has stopped.");
            }
            hasFailed = true;
            store.flush(checkpoint, keepsBuffer);
            hasFailed = false;
            queueMerge();
            return then.apply(checkpoint);
        } finally {
            flushing.unlock();
        }
    }

    /** Flushes, if that is still needed once a running flush has ended. */
    void freeBuffers(BooleanSupplier isNeeded, boolean isUrgent) {
        flushing.lock();
        try {
            store.dropFlushed();
            if (isNeeded.getAsBoolean() && bufferedBytes() > 0 && (isUrgent || !hasFailed)) {
                attempt("flush", isUrgent, () -> flush(false, checkpoint -> true));
            }
        } finally {
            flushing.unlock();
        }
    }

    /** Starts a merge that no flush will start. */
    void tick() {
        if (isMergeOwed || store.isSlowedByTombstones()) {
            queueMerge();
        }
    }

    void queueScrub() {
        merges.execute(() -> attempt("scrub", false, () -> {
            store.scrub();
            return true;
        }));
    }

    private void queueMerge() {
        if (isMergeQueued.compareAndSet(false, true)) {
            merges.execute(() -> {
                isMergeQueued.set(false);
                merge();
            });
        }
    }

    private void merge() {
        attempt("merge", false, () -> {
            boolean isRetry = isMergeOwed;
            isMergeOwed = true;
            // The tombstones may still be in the buffer. A flush queues a merge, so a failing merge must not flush
            // again.
            if (!isRetry && store.isSlowedByTombstones()) {
                flush(true, checkpoint -> true);
            }
            store.merge(false, services.permit()::requireRoomForMerge);
            isMergeOwed = false;
            return true;
        });
    }

    /** Only a new file that cannot be written leaves the store usable. */
    private void attempt(String step, boolean isUrgent, Callable<Boolean> work) {
        try {
            work.call();
        } catch (CancellationException closing) {
            LOG.debug("event=store-{}-cancelled", step);
        } catch (Exception | Error e) {
            if (e instanceof IOException && !isUrgent) {
                LOG.warn("event=store-{}-postponed why=\"{}\"", step, e.getMessage());
            } else {
                owner.fail(store, e);
            }
        }
    }

    /** Frees the buffers, and leaves the files. The engine must have stopped writing. */
    void close() {
        store.stopMerges();
        flushing.lock();
        try {
            closed = true;
            store.close();
            services.budget().unregister(this);
        } finally {
            flushing.unlock();
        }
    }
}
