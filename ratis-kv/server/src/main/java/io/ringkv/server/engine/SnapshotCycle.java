package io.ringkv.server.engine;

import io.ringkv.common.FeatureLevel;
import io.ringkv.raft.snapshot.SnapshotCost;
import io.ringkv.server.engine.FlushAndMergeScheduler.PlannedSnapshot;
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

    /** The snapshot at the last {@linkplain ShardEngine#checkpoint checkpoint}, until a task takes it. */
    private volatile @Nullable PlannedSnapshot planned;

    SnapshotCycle(Services services, Consumer<Throwable> onDamage) {
        this.services = services;
        this.onDamage = onDamage;
    }

    /** Replaces the planned snapshot. */
    synchronized void plan(@Nullable PlannedSnapshot next) {
        PlannedSnapshot earlier = planned;
        planned = next;
        if (earlier != null) {
            earlier.discard();
        }
    }

    /** Whether a snapshot could start now if it had a position. */
    synchronized boolean needsPlan() {
        return task == null && planned == null && shrinkRequest == null;
    }

    /**
     * See {@link ShardEngine#pollSnapshot}.
     *
     * @param followsPlan whether the snapshot must be the planned one
     */
    synchronized @Nullable SnapshotFile poll(
            FlushAndMergeScheduler store, StateView state, Path outbox, boolean followsPlan) throws IOException {
        boolean copies = mustCopy;
        mustCopy = false;
        SnapshotTask earlier = task;
        if (earlier != null && !earlier.result.isDone()) {
            return null;
        }
        task = null;
        if (earlier != null && earlier.kind() == SnapshotTask.Kind.MERGE_ONLY) {
            // It may link the tables that the merge has replaced.
            plan(null);
        }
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

        if (!followsPlan || shrinkRequest != null) {
            plan(null);
        } else if (planned == null) {
            return null;
        }
        if (links ? services.permit().tryTakeForLinks() : services.permit().tryTake(bytes)) {
            SnapshotTask.Kind kind = followsPlan && planned == null
                    ? SnapshotTask.Kind.MERGE_ONLY
                    : links ? SnapshotTask.Kind.LINK : SnapshotTask.Kind.COPY;
            task = new SnapshotTask(store, outbox, kind, planned, services.permit(), shrinkRequest);
            planned = null;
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
        PlannedSnapshot next = planned;
        return next == null
                ? costOfNewest(state)
                : next.copies() ? SnapshotCost.COPIES_AT_CHECKPOINT : SnapshotCost.AT_CHECKPOINT;
    }

    /** Whether snapshots of this state are taken at checkpoints. Flushes wait for a copy at a checkpoint, so that must be small. */
    boolean hasCheckpoints(StateView state) {
        ShardMeta meta = state.meta();
        return meta != null
                && (costOfNewest(state).links()
                        || (meta.level() >= FeatureLevel.COPIES_AT_CHECKPOINTS
                                && state.counts().dataBytes() <= EngineSettings.DEFAULTS.copyBytesMax()));
    }

    /** The cost of a snapshot of this state, whatever is planned. */
    SnapshotCost costOfNewest(StateView state) {
        ShardMeta meta = state.meta();
        long bytes = state.counts().dataBytes();
        if (meta == null
                || meta.level() < FeatureLevel.LINKED_SNAPSHOTS
                || !state.store().hasHardLinks()
                || (bytes <= services.settings().copyBytesMax()
                        && services.permit().fits(bytes))) {
            return SnapshotCost.COPIES;
        }
        long replaced = state.store().replacedLinkedBytes();
        boolean lacksRoom = state.store().merger().waitsForRoom();
        if (replaced <= (lacksRoom ? 0 : bytes / 8)) {
            return SnapshotCost.LINKS;
        }
        // In a small shard, a single step of a merge replaces an eighth of the data.
        return lacksRoom || replaced > Math.min(bytes, services.settings().tableBytesMax())
                ? SnapshotCost.FREES_SPACE
                : SnapshotCost.FREES_LITTLE;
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
        plan(null);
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
