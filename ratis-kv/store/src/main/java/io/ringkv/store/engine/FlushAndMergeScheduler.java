package io.ringkv.store.engine;

import com.google.common.base.Stopwatch;
import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.budget.DiskReserve;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.WriteBufferBudget;
import io.ringkv.store.storage.Uninterrupted;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.LayeredStore.Frozen;
import io.ringkv.store.storage.table.Merger;
import io.ringkv.store.storage.table.StoreLayout;
import java.io.IOException;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the flushes, merges and snapshots of one store. Thread-safe. A flush takes this object's lock, and then briefly
 * that of the engine, so only {@link #plan} may be called under the engine's lock.
 */
final class FlushAndMergeScheduler implements WriteBufferBudget.User {
    private static final Logger LOG = LoggerFactory.getLogger(FlushAndMergeScheduler.class);

    /** A merge that the disk has failed may have written a whole table, so it is repeated only after about 10 s. */
    private static final int TICKS_BETWEEN_FAILED_MERGES = 40;

    /** About 16 MiB/s, which leaves even a slow disk to the clients, and covers over a terabyte a day. */
    private static final long SCRUB_BYTES_PER_TICK = 4 << 20;

    /** Each runs one task at a time for all stores of a server, because one keeps a disk and a core busy. */
    record Queues(Executor merges, Executor snapshots) {}

    /** The engine that writes to the store. */
    interface Owner {
        /**
         * Freezes the store between two entries, and returns the state; null if the engine has stopped using this store
         * for good.
         */
        @Nullable
        Frozen freeze(LayeredStore store);

        /** Stops the engine, unless it has another store by now. */
        void fail(LayeredStore store, Throwable cause);
    }

    private interface Work {
        void run() throws IOException;
    }

    final LayeredStore store;
    final Merger merger;
    private final EngineServices services;
    private final Executor merges;
    private final Executor snapshots;
    private final Owner owner;
    private final ReentrantLock flushing = new ReentrantLock();
    private final AtomicBoolean isMergeQueued = new AtomicBoolean();
    private volatile boolean closed;

    /** By position. Invariant: no flush passes one of these before it has captured its tables or is given up. */
    private final Queue<SnapshotTask> planned = new ConcurrentLinkedQueue<>();

    /** The results of the snapshots and compactions that have not ended. */
    private final Queue<CompletableFuture<?>> unfinished = new ConcurrentLinkedQueue<>();

    /** Held while a snapshot or a compaction runs, so that closing can wait for it. */
    private final ReentrantLock snapshotting = new ReentrantLock();

    /**
     * Ticks until a merge is tried that no flush has started; 0 if none is owed. A restart may have interrupted one.
     */
    private final AtomicInteger ticksUntilMerge = new AtomicInteger(1);

    /**
     * How long the last step of a merge took, with the wait for its turn, if the merges are behind and go on; otherwise
     * 0.
     */
    private volatile long overdueStepNanos;

    /** Ticks until a scrub goes on with the table below {@link #scrubbedTable}; 0 if none is waiting. */
    private final AtomicLong ticksUntilScrub = new AtomicLong();

    private volatile long scrubbedTable;
    private final AtomicBoolean scrubsUrgently = new AtomicBoolean();

    /** Whether a flush is wanted because of deletions. */
    private volatile boolean hasShrunk;

    /** Whether the disk was full at the last tick. */
    private volatile boolean isEager;

    /** Keeps a failure that repeats from filling the log. */
    private volatile boolean isPostponed;

    /** After a failed flush, the next one waits for a snapshot or for a full budget. */
    private boolean hasFailed;

    FlushAndMergeScheduler(LayeredStore store, EngineServices services, Queues queues, Owner owner) {
        this.store = store;
        this.merger = new Merger(store);
        this.services = services;
        this.merges = queues.merges();
        this.snapshots = queues.snapshots();
        this.owner = owner;
        services.budget().register(this);
    }

    @Override
    public LayeredStore store() {
        return store;
    }

    @Override
    public boolean isClosed() {
        return closed;
    }

    /**
     * Flushes the newest state, and returns its position.
     *
     * @param isCompaction whether the log is deleted next, so that the flush may use the reserve of the disk
     * @throws CancellationException if the engine has stopped
     */
    Position flush(boolean isCompaction) throws IOException {
        flushing.lock();
        try (Uninterrupted unused = new Uninterrupted()) {

            Frozen frozen = closed ? null : owner.freeze(store);
            if (frozen == null) {
                close();
                throw new CancellationException("The engine has stopped.");
            }
            capturePlanned(frozen.index());
            write(frozen, isCompaction, isCompaction);
            return frozen.checkpoint().position();
        } finally {
            flushing.unlock();
        }
    }

    private void write(Frozen frozen, boolean keepsBuffer, boolean freesLog) throws IOException {
        hasFailed = true;
        store.flush(frozen.checkpoint(), frozen.later(), keepsBuffer, freesLog);
        hasFailed = false;
        queueMerge();
    }

    /**
     * Keeps flushes from passing the state of a snapshot. The caller must have frozen it, and still hold the engine's
     * lock.
     */
    void plan(SnapshotTask task) {
        planned.add(task);
        var unused = task.result.whenComplete((file, failure) -> planned.remove(task));
    }

    /** Writes a planned snapshot when it has its turn. */
    void queueSnapshot(SnapshotTask task) {
        queue(task.result, () -> {
            if (task.isSpare) {
                services.reserve()
                        .requireForSpare(task.state.checkpoint().contents().dataBytes());
            }
            capturePlanned(task.state.index());
            task.finish();
        });
    }

    /** See {@link ShardEngine#shrinkStore}. */
    CompletableFuture<Void> queueShrink() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        queue(result, () -> {
            shrink(result::isDone);
            result.complete(null);
        });
        return result;
    }

    private void queue(CompletableFuture<?> result, Work work) {
        unfinished.removeIf(CompletableFuture::isDone);
        unfinished.add(result);
        try {
            snapshots.execute(() -> {
                snapshotting.lock();
                try {
                    runFor(result, work);
                } finally {
                    snapshotting.unlock();
                }
            });
        } catch (OutOfMemoryError noThread) {
            result.cancel(false);
        }
    }

    /** An error of the disk fails only the result. Any other means that the store is damaged, and stops the engine. */
    private void runFor(CompletableFuture<?> result, Work work) {
        try {
            if (!result.isDone()) {
                work.run();
            }
        } catch (IOException e) {
            result.completeExceptionally(e);
        } catch (RuntimeException | Error e) {
            if (!(e instanceof CancellationException)) {
                owner.fail(store, e);
            }
            result.cancel(false);
        }
    }

    /** Cancels the snapshots and compactions that have not ended. Never blocks. */
    void cancelSnapshots() {
        unfinished.forEach(result -> result.cancel(false));
    }

    /**
     * Waits a limited time until a cancelled snapshot has removed its files, and reported any damage that it has found.
     */
    void awaitSnapshots() {
        if (Uninterruptibles.tryLockUninterruptibly(
                snapshotting, services.settings().closeTimeoutMillis(), TimeUnit.MILLISECONDS)) {
            snapshotting.unlock();
        }
    }

    /**
     * Flushes the states of the planned snapshots up to a log index, one after the other. A failure goes to the
     * snapshot that it concerns.
     */
    private void capturePlanned(long index) {
        flushing.lock();
        try (Uninterrupted unused = new Uninterrupted()) {
            for (SnapshotTask next : List.copyOf(planned)) {
                if (next.state.index() <= index && planned.remove(next)) {
                    runFor(next.result, () -> {
                        write(next.state, true, false);
                        next.capture();
                    });
                }
            }
        } finally {
            flushing.unlock();
        }
    }

    @Override
    public void freeBuffers(BooleanSupplier isNeeded, boolean isUrgent) {
        flushing.lock();
        try {
            store.dropFlushed();
            if (isNeeded.getAsBoolean() && store.bufferedBytes() > 0 && (isUrgent || !hasFailed)) {
                attempt("flush", isUrgent, () -> flush(false) != null);
            }
        } finally {
            flushing.unlock();
        }
    }

    /** Empties the buffers, or fails the engine. No other flush starts before {@link #resumeFlushes}. */
    void flushAndSuspend() {
        flushing.lock();
        capturePlanned(Long.MAX_VALUE);
        freeBuffers(() -> true, true);
    }

    void resumeFlushes() {
        flushing.unlock();
    }

    /** See {@link ShardEngine#writeDelayNanos}. */
    long writeDelayNanos(int entryBytes) {
        long stepNanos = overdueStepNanos;
        if (stepNanos == 0) {
            return 0;
        }
        services.counters().countDelayedEntry();
        return store.writeDelayNanos(entryBytes, stepNanos);
    }

    /**
     * Whether the next entry must wait for {@link #mergeBeforeEntry}. Waiting does not help while the disk refuses
     * merges.
     */
    boolean isStalled() {
        return store.isStalled() && !isPostponed;
    }

    /** A step merges far more than an entry writes, so the runs cannot keep growing. */
    void mergeBeforeEntry() {
        services.counters().countStalledEntry();
        attempt("merge", false, () -> step(isEager));
    }

    /**
     * Retries a failed merge, and starts one if many keys were deleted or the disk has become full.
     *
     * @param liveBytes the size of the newest state
     */
    void tick(long liveBytes) {
        if (ticksUntilScrub.getAndUpdate(left -> Math.max(0, left - 1)) == 1) {
            queueScrub(scrubbedTable, false);
        }
        boolean wasEager = isEager;
        isEager = services.reserve().isDiskFull();
        int ticks = ticksUntilMerge.getAndUpdate(left -> Math.max(0, left - 1));
        hasShrunk = ticks <= 1 && store.hasShrunkTo(liveBytes, isEager);
        if (ticks == 1 || hasShrunk || (isEager && !wasEager)) {
            queueMerge();
        }
    }

    /** Verifies all tables at full speed, unless that is under way: every attempt of a failing transfer asks for it. */
    void scrubUrgently() {
        if (scrubsUrgently.compareAndSet(false, true)) {
            queueScrub(Long.MAX_VALUE, true);
        }
    }

    /** Verifies the tables below this number, one in each task, so that the merges of other stores get their turns. */
    void queueScrub(long belowTable, boolean isUrgent) {
        merges.execute(() -> {
            boolean hasRead = attempt("scrub", false, () -> {
                LayeredStore.Scrubbed table = merger.isStopped() ? null : store.scrubBelow(belowTable);
                if (table != null && isUrgent) {
                    queueScrub(table.number(), true);
                } else if (table != null) {
                    resumeScrub(table.number(), 1 + table.bytes() / SCRUB_BYTES_PER_TICK);
                } else if (isUrgent) {
                    scrubsUrgently.set(false);
                }
                return true;
            });
            if (!hasRead) {
                scrubsUrgently.set(false);
                resumeScrub(belowTable, TICKS_BETWEEN_FAILED_MERGES);
            }
        });
    }

    private void resumeScrub(long belowTable, long ticks) {
        scrubbedTable = belowTable;
        ticksUntilScrub.set(ticks);
    }

    /** Each step is a task of its own, so the stores of a server take turns. */
    private void queueMerge() {
        if (isMergeQueued.compareAndSet(false, true)) {
            Stopwatch turn = Stopwatch.createStarted();
            merges.execute(() -> {
                isMergeQueued.set(false);
                if (hasShrunk) {
                    hasShrunk = false;
                    attempt("flush", false, () -> flush(false) != null);
                }
                boolean hasMerged = attempt("merge", false, () -> step(isEager));
                boolean isBehind = hasMerged && store.areMergesBehind();
                if (isBehind && overdueStepNanos == 0) {
                    StoreLayout layout = store.layout();
                    LOG.warn(
                            "event=merges-behind store={} tables={} runs={} obsoleteBytes={}",
                            store.directory(),
                            layout.tables(),
                            layout.runs(),
                            layout.obsoleteBytes());
                } else if (overdueStepNanos != 0 && !store.areMergesBehind()) {
                    LOG.info("event=merges-caught-up store={}", store.directory());
                }
                overdueStepNanos = isBehind ? turn.elapsed().toNanos() : 0;
                if (hasMerged) {
                    queueMerge();
                }
            });
        }
    }

    private boolean step(boolean eagerly) throws IOException {
        try (Uninterrupted unused = new Uninterrupted()) {
            boolean hasMerged = merger.step(eagerly, services.reserve());
            isPostponed = false;
            return hasMerged;
        }
    }

    /**
     * Flushes, and frees all space that is worth a merge, on this thread. Writes add garbage meanwhile, so the number
     * of steps is bounded.
     */
    private void shrink(BooleanSupplier isCancelled) throws IOException {
        flush(true);
        long steps = 2L * store.tableCount();
        try {
            while (steps-- >= 0 && step(true)) {
                if (isCancelled.getAsBoolean()) {
                    throw new CancellationException("The compaction was cancelled.");
                }
            }
        } catch (DiskReserve.NoSpaceException e) {
            // A merge that only reduces the runs would free nothing.
            if (store.isWasteful()) {
                throw e;
            }
        }
    }

    /**
     * Returns the result of the work, or false if it failed. Only a new file that cannot be written leaves the store
     * usable.
     */
    private boolean attempt(String step, boolean isUrgent, Callable<Boolean> work) {
        try {
            return work.call();
        } catch (CancellationException closing) {
            LOG.debug("event=store-{}-cancelled", step);
        } catch (Exception | Error e) {
            if (e instanceof IOException && !isUrgent) {
                ticksUntilMerge.set(e instanceof DiskReserve.NoSpaceException ? 1 : TICKS_BETWEEN_FAILED_MERGES);
                if (!isPostponed) {
                    isPostponed = true;
                    LOG.warn("event=store-{}-postponed why=\"{}\"", step, e.getMessage());
                }
            } else {
                owner.fail(store, e);
            }
        }
        return false;
    }

    /** Frees the buffers, and leaves the files. The engine must have stopped writing. */
    void close() {
        merger.stop();
        flushing.lock();
        try {
            closed = true;
            merger.close();
            store.close();
            services.budget().unregister(this);
        } finally {
            flushing.unlock();
        }
    }
}
