package io.ringkv.server.engine;

import io.ringkv.common.FeatureLevel;
import io.ringkv.raft.snapshot.SnapshotCost;
import io.ringkv.server.engine.ReplicaEngines.Services;
import io.ringkv.server.shard.ShardMeta;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Starts the snapshots of one engine, one after the other, and hands over their results. Thread-safe. */
final class SnapshotCycle {
    private final Services services;
    private final Consumer<Throwable> onDamage;
    private @Nullable SnapshotTask task;
    private boolean isCancelled;
    private @Nullable CompletableFuture<Void> shrinkRequest;

    /** See {@link ShardEngine#copyNextSnapshot}. */
    private boolean mustCopy;

    SnapshotCycle(Services services, Consumer<Throwable> onDamage) {
        this.services = services;
        this.onDamage = onDamage;
    }

    /** See {@link ShardEngine#pollSnapshot}. */
    synchronized @Nullable SnapshotFile poll(FlushAndMergeScheduler store, StateView state, Path outbox)
            throws IOException {
        boolean copies = mustCopy;
        mustCopy = false;
        SnapshotTask earlier = task;
        if (earlier != null && !earlier.result.isDone()) {
            return null;
        }
        task = null;
        if (earlier != null && !isCancelled) {
            return resultOf(earlier);
        } else if (earlier != null) {
            reportDamage(earlier.result.handle((file, cause) -> cause).join());
        }
        if (state.meta() == null) {
            return null;
        }
        long bytes = state.counts().dataBytes();
        boolean links = !copies && cost(state).links();

        if (links ? services.permit().tryTakeForLinks() : services.permit().tryTake(bytes)) {
            task = new SnapshotTask(store, outbox, links, services.permit(), shrinkRequest);
            shrinkRequest = null;
            isCancelled = false;

            try {
                services.background().execute(task);
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                // The process is shutting down, or there is currently no memory for a thread.
                cancel();
            }
        }
        return null;
    }

    /** See {@link ShardEngine#snapshotCost}. */
    SnapshotCost cost(StateView state) {
        ShardMeta meta = state.meta();
        long bytes = state.counts().dataBytes();
        if (meta == null
                || meta.level() < FeatureLevel.LINKED_SNAPSHOTS
                || !state.store().hasHardLinks()
                || (bytes <= services.settings().copyBytesMax()
                        && services.permit().fits(bytes))) {
            return SnapshotCost.COPIES;
        }
        return state.store().replacedLinkedBytes() > (state.store().merger().waitsForRoom() ? 0 : bytes / 8)
                ? SnapshotCost.FREES_SPACE
                : meta.frozen() ? SnapshotCost.ENDS_TABLE : SnapshotCost.LINKS;
    }

    private @Nullable SnapshotFile resultOf(SnapshotTask ended) throws IOException {
        Throwable failure = ended.result.handle((file, cause) -> cause).join();
        if (failure instanceof IOException) {
            throw new IOException("The snapshot was not written: " + failure, failure);
        }
        reportDamage(failure);
        return failure == null ? ended.result.join() : null;
    }

    private void reportDamage(@Nullable Throwable failure) {
        if (failure != null && !(failure instanceof IOException) && !(failure instanceof CancellationException)) {
            onDamage.accept(failure);
        }
    }

    synchronized void copyNext() {
        mustCopy = true;
    }

    /** See {@link ShardEngine#shrinkStore}. */
    synchronized CompletableFuture<Void> requestShrink() {
        if (shrinkRequest == null) {
            shrinkRequest = new CompletableFuture<>();
        }
        return shrinkRequest;
    }

    /** Cancels the snapshot that is running or has not been taken over, leaving no file. */
    synchronized void cancel() {
        if (task != null && !isCancelled) {
            isCancelled = true;
            task.cancel();
        }
    }

    /** Cancels the snapshot, waits a limited time for its end, and reports any damage that it has found. */
    void close() {
        SnapshotTask last;
        synchronized (this) {
            cancel();
            last = task;
        }
        if (last != null) {
            reportDamage(last.result
                    .handle((file, cause) -> cause)
                    .completeOnTimeout(null, services.settings().closeTimeoutMillis(), TimeUnit.MILLISECONDS)
                    .join());
        }
    }
}
