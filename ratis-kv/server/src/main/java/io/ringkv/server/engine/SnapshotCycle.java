package io.ringkv.server.engine;

import io.ringkv.server.engine.ReplicaEngines.Identity;
import io.ringkv.server.engine.ReplicaEngines.Services;
import io.ringkv.server.storage.ReplicaDirectory;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the snapshot phases of one engine: idle, writing from the frozen store, draining the overlay, and idle again.
 *
 * <p>Used under the engine's lock, except for {@link #cancel} and {@link #requestShrink}.
 */
final class SnapshotCycle {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotCycle.class);
    private static final long WAIT_STEP_MILLIS = 2;

    private final Identity identity;
    private final Services services;
    private final ReplicaDirectory directory;

    /** The snapshot that is being written, or whose end was not noticed yet. */
    private volatile @Nullable SnapshotTask task;

    private @Nullable SnapshotFile finished;

    /** A replaced store that readers may still reach. */
    private @Nullable StoreHandle former;

    /** Why the last snapshot was not written. */
    private @Nullable String refusal;

    /** The last store rebuild was cancelled because it blocked writes, so the next one must not be. */
    private boolean isRebuildOwed;

    /** An apply has waited for the running snapshot. */
    private boolean hasWaited;

    private volatile boolean heldUp;

    /** A request for a smaller store, which the next snapshot takes up. */
    private final AtomicReference<@Nullable CompletableFuture<Void>> shrinkRequest = new AtomicReference<>();

    /** The request for which the running snapshot rebuilds the store. */
    private @Nullable CompletableFuture<Void> shrinking;

    SnapshotCycle(Identity identity, Services services, ReplicaDirectory directory) {
        this.identity = identity;
        this.services = services;
        this.directory = directory;
    }

    /**
     * Takes the process-wide permit and returns true if this engine can start a snapshot.
     *
     * @param bytes size of the state to be written
     * @throws IOException if there is not enough disk space
     */
    boolean tryBegin(LayeredStore layers, long bytes) throws IOException {
        return task == null
                && layers.layers().overlay() == null
                && services.permit().tryTake(bytes);
    }

    /**
     * Freezes the store and has it written. The permit must have been taken.
     *
     * @param afterwards run on the background thread at the end
     */
    void begin(Supplier<SnapshotContents> contents, LayeredStore layers, Path outbox, Runnable afterwards) {
        SnapshotTask begun;
        try {
            begun = newTask(contents.get(), layers, outbox);
        } catch (RuntimeException | Error e) {
            // Only this replica fails. The others need the permit for their snapshots.
            services.permit().release();
            throw e;
        }
        hasWaited = false;
        task = begun;
        try {
            services.background().execute(() -> {
                begun.run();
                afterwards.run();
            });
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The process is shutting down, or there is currently no memory for a thread.
            begun.cancel();
        }
    }

    private SnapshotTask newTask(SnapshotContents contents, LayeredStore layers, Path outbox) {
        StoreHandle base = layers.layers().store();
        long bytes = contents.dataBytes();
        shrinking = takeShrinkRequest(base, bytes);
        boolean rebuilds = shrinking != null
                || (base.isFragmented(contents.keys(), bytes)
                        && services.permit().allowsRebuild(bytes));
        StoreRebuild rebuild = rebuilds ? new StoreRebuild(identity, services, directory.newStoreFile()) : null;
        SnapshotTask created = new SnapshotTask(contents, layers.freeze(), outbox, rebuild, services.permit()::release);
        if (!base.acquire()) {
            throw new IllegalStateException("The store in use was retired.");
        }
        return created;
    }

    /** See {@link ShardEngine#shrinkStore}. */
    CompletableFuture<Void> requestShrink() {
        CompletableFuture<Void> request = new CompletableFuture<>();
        CompletableFuture<Void> earlier = shrinkRequest.compareAndExchange(null, request);
        return earlier == null ? request : earlier;
    }

    /** Returns the pending request if the store is to be rebuilt for it, and otherwise answers it. */
    private @Nullable CompletableFuture<Void> takeShrinkRequest(StoreHandle store, long dataBytes) {
        CompletableFuture<Void> request = shrinkRequest.getAndSet(null);
        if (request == null) {
            return null;
        }
        if (!store.canShrink(dataBytes)) {
            request.complete(null);
        } else if (!services.permit().hasRoomForRebuild(dataBytes)) {
            request.completeExceptionally(services.permit().noRoomForRebuild(dataBytes));
        }
        return request.isDone() ? null : request;
    }

    private void failShrinking() {
        if (shrinking != null) {
            shrinking.completeExceptionally(
                    new IOException("The rebuild of the store failed, or was cancelled because it held up writes"));
            shrinking = null;
        }
    }

    /**
     * Notices the end of a snapshot.
     *
     * @return whether the store was replaced by a rebuilt one
     * @throws EngineFailedException if the snapshot found the store corrupt
     */
    boolean advance(LayeredStore layers) throws EngineFailedException {
        SnapshotTask ended = task;
        if (ended != null && ended.isDone()) {
            task = null;
            layers.unfreeze();
            Throwable damage = ended.damage();
            if (damage != null) {
                throw new EngineFailedException(String.valueOf(damage.getMessage()), damage);
            }
            SnapshotFile written = ended.takeWritten();
            if (written != null) {
                finished = written;
            } else {
                refusal = ended.refusal();
            }
            StoreHandle rebuilt = ended.takeRebuilt();
            if (rebuilt != null) {
                former = layers.exchangeStore(rebuilt);
                return true;
            }
            failShrinking();
        }
        return false;
    }

    /** Call this once readers see the new layers. The old store is deleted in the background, because large files take long. */
    void rearranged() {
        StoreHandle unused = former;
        CompletableFuture<Void> request = shrinking;
        former = null;
        shrinking = null;
        if (unused != null) {
            Runnable delete = () -> {
                unused.discardWhenUnused();
                if (request != null) {
                    request.complete(null);
                }
            };
            try {
                services.background().execute(delete);
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                delete.run();
            }
        }
    }

    /**
     * Waits while the overlay is too large: slowing one shard is better than running out of memory. Half of the
     * overlay's limit is available from the start, and the rest in proportion to the snapshot's progress. Writes that
     * outrun a long snapshot therefore wait often and briefly, rather than once until it ends.
     */
    void waitForRoom(LayeredStore layers) {
        SnapshotTask writing = task;
        if (writing == null || hasRoom(layers, writing)) {
            return;
        }
        if (!hasWaited) {
            hasWaited = true;
            LOG.warn(
                    "event=apply-waits-for-snapshot shard={} overlayBytes={} limit={}",
                    identity.shard(),
                    layers.overlayBytes(),
                    layers.overlayLimitBytes());
            // Cancel the store rebuild to shorten the wait, but never twice in a row, or the store would grow
            // indefinitely under steady writes.
            isRebuildOwed = !isRebuildOwed && writing.skipRebuild();
        }
        heldUp = true;
        boolean ended = false;
        while (!ended && !hasRoom(layers, writing)) {
            ended = writing.await(WAIT_STEP_MILLIS);
        }
        heldUp = false;
    }

    private static boolean hasRoom(LayeredStore layers, SnapshotTask writing) {
        return layers.overlayBytes() <= Math.max(0, layers.overlayLimitBytes()) * (1 + writing.progress()) / 2;
    }

    /** Whether {@link #waitForRoom} waits. Any thread. */
    boolean isHeldUp() {
        return heldUp;
    }

    /**
     * Returns the latest finished snapshot that has not been returned yet, or null.
     *
     * @throws IOException once, if the last snapshot could not be written
     */
    @Nullable
    SnapshotFile takeFinished() throws IOException {
        String last = refusal;
        refusal = null;
        if (last != null) {
            throw new IOException("The snapshot of shard " + identity.shard() + " was not written: " + last);
        }
        SnapshotFile newest = finished;
        finished = null;
        return newest;
    }

    /**
     * Cancels the running snapshot, leaving no file. Takes no lock, because the lock holder may be waiting for the
     * snapshot to end. May be called from any thread.
     */
    void cancel() {
        SnapshotTask writing = task;
        if (writing != null) {
            writing.cancel();
        }
    }

    /** Waits until no snapshot is reading the store; returns false on timeout. */
    boolean awaitEnd(long timeoutMillis) {
        SnapshotTask writing = task;
        return writing == null || writing.await(timeoutMillis);
    }

    /** Whether a finished snapshot found the store corrupt and {@link #advance} has not reported that yet. */
    boolean foundDamage() {
        SnapshotTask ended = task;
        return ended != null && ended.isDone() && ended.damage() != null;
    }

    /** Detaches from the store; a running task is cancelled and ends on its own. */
    void forget() {
        cancel();
        task = null;
        failShrinking();
        SnapshotFile unwanted = finished;
        if (unwanted != null) {
            unwanted.discard();
        }
        finished = null;
        refusal = null;
    }
}
