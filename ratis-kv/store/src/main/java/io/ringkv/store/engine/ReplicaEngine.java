package io.ringkv.store.engine;

import com.google.common.base.Stopwatch;
import io.ringkv.common.file.DurableFiles;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.Position;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.apply.RestoreOperations;
import io.ringkv.shard.apply.ShardApplier;
import io.ringkv.shard.split.ChangedKeys;
import io.ringkv.shardlog.LogEntry;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.storage.BackgroundPace;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.Uninterrupted;
import io.ringkv.store.storage.table.Checkpoint;
import io.ringkv.store.storage.table.DiskError;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.LayeredStore.Frozen;
import io.ringkv.store.storage.table.StagedTables;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine of one replica: runs the pure state machine over a {@link LayeredStore}.
 *
 * <p>One lock serializes applying, pausing, and freezing the store for a flush. Readers never take it, and only a
 * restore writes to the disk under it. The monitor serializes loading and closing.
 */
final class ReplicaEngine implements ShardEngine, FlushAndMergeScheduler.Owner {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaEngine.class);

    /** A busy disk makes all replicas wait for a second or two, and a transfer of leadership would only add to that. */
    private static final int HELD_UP_SECONDS = 3;

    private final ReplicaIdentity identity;
    private final EngineServices services;
    private final FlushAndMergeScheduler.Queues queues;
    private final TableFiles files;
    private final VisibleState visible = new VisibleState();
    private final ReplicaFeed feed;
    private final StateReader reader;
    private final ReentrantLock lock = new ReentrantLock(true);

    /** Gives each snapshot a name of its own, so that discarding one never deletes another of the same position. */
    private final AtomicLong snapshotNumber = new AtomicLong();

    private final AtomicReference<@Nullable EngineFailure> failure = new AtomicReference<>();

    private volatile FlushAndMergeScheduler flushes;
    private ShardState state;
    private PrefetchingSource source;
    private ShardApplier applier;
    private byte[] configuration;
    private @Nullable ChangedKeys tracked;

    /** Whether an entry has failed halfway, so that the state in memory belongs to no log position. */
    private boolean isTorn;

    private volatile boolean paused;
    private volatile boolean closed;
    private volatile @Nullable Stopwatch heldUp;

    /** @param stored the state of the store; null if it is empty */
    ReplicaEngine(
            ReplicaIdentity identity,
            EngineServices services,
            FlushAndMergeScheduler.Queues queues,
            TableFiles files,
            LayeredStore store,
            @Nullable StoredState stored) {
        this.identity = identity;
        this.services = services;
        this.queues = queues;
        this.files = files;
        this.feed = new ReplicaFeed(ReplicaFeed.beside(store.directory()));
        this.reader = new StateReader(visible, feed, cause -> fail(visible.position(), cause));
        use(store, stored);
    }

    private void use(LayeredStore store, @Nullable StoredState stored) {
        flushes = new FlushAndMergeScheduler(store, services, queues, this);
        state = stored == null ? new ShardState() : stored.state();
        source = new PrefetchingSource(store, services.prefetch(), NanoClock.system());
        applier = new ShardApplier(state, source);
        configuration = stored == null ? new byte[0] : stored.configuration();
        tracked = null;
        feed.close();
        visible.replace(view(stored == null ? Position.NONE : stored.header().position(), ChangeSet.EMPTY));
    }

    private long revision() {
        ShardMeta meta = state.meta();
        return meta == null ? 0 : meta.revision();
    }

    private StateView view(Position position, ChangeSet pending) {
        return new StateView(flushes.store, null, pending, position, state.meta(), StateView.Counts.of(state));
    }

    @Override
    public Position applied() {
        return visible.position();
    }

    @Override
    public ShardReader reader() {
        return reader;
    }

    @Override
    public @Nullable EntryOutcome apply(Position position, byte[] entry) throws EngineFailedException {
        services.counters().pace().noteEntry(entry.length);
        if (services.budget().isFull(flushes)) {
            holdUpFor(() -> services.budget().makeRoom(flushes));
        }
        if (flushes.isStalled()) {
            holdUpFor(flushes::mergeBeforeEntry);
        }
        services.budget().flushEarly(flushes, services::executeIfRunning);
        ShardMeta meta = visible.newest().meta();
        if (meta == null || !meta.frozen() || !RestoreOperations.mayInstall(entry)) {
            return applyNow(position, entry);
        }
        FlushAndMergeScheduler suspended = flushes;
        try (BackgroundPace.Hurry unused = services.counters().pace().hurry()) {
            suspended.flushAndSuspend();
            return applyNow(position, entry);
        } finally {
            suspended.resumeFlushes();
        }
    }

    private void holdUpFor(Runnable work) {
        heldUp = Stopwatch.createStarted();
        try (BackgroundPace.Hurry unused = services.counters().pace().hurry()) {
            work.run();
        }
        heldUp = null;
    }

    private @Nullable EntryOutcome applyNow(Position position, byte[] entry) throws EngineFailedException {
        lock.lock();
        try {
            checkServing();
            if (position.index() <= visible.position().index()) {
                return null;
            }
            try {
                LogEntry parsed = LogEntry.parse(entry);
                long before = revision();
                source.setEntry(parsed);
                ShardApplier.Applied applied = applier.apply(parsed, position.term());
                source.setEntry(null);
                feed.add(before, revision(), applied.keyChanges(), state.control());
                StateView newest = view(position, applied.changes());
                if (applied.installed() == null) {
                    visible.publish(newest);
                } else {
                    try (Uninterrupted unused = new Uninterrupted()) {
                        StagedTables.install(
                                applied.installed(), flushes.store, Checkpoint.of(state, position, configuration));
                    }
                    visible.replace(newest);
                }
                state.transactions().publishReleases();
                applied.changes().forEach(flushes.store::put);
                if (tracked != null) {
                    tracked.note(applied.changes());
                }
                visible.rearrange(newest.settled());
                return new EntryOutcome(position, revision(), applied.outcomes());
            } catch (Throwable unexpected) {
                isTorn = true;
                throw fail(position, unexpected);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void advance(Position position) throws EngineFailedException {
        lock.lock();
        try {
            checkServing();
            if (position.index() <= visible.position().index()) {
                return;
            }
            visible.publish(view(position, ChangeSet.EMPTY));
        } finally {
            lock.unlock();
        }
    }

    @Override
    public @Nullable Frozen freeze(LayeredStore store) {
        lock.lock();
        try {
            // A store that is damaged can still be flushed, which gives its repair the newest state to start from.
            if (paused
                    || isTorn
                    || (failure.get() != null && !closed)
                    || state.meta() == null
                    || !store.equals(flushes.store)) {
                return null;
            }
            feed.writeAll();
            return new Frozen(Checkpoint.of(state, visible.position(), configuration), store.freeze());
        } finally {
            lock.unlock();
        }
    }

    @Override
    public CompletableFuture<SnapshotFile> snapshot(Path directory, boolean isSpare) throws EngineFailedException {
        SnapshotTask task;
        lock.lock();
        try {
            checkServing();
            Frozen frozen = freeze(flushes.store);
            if (frozen == null) {
                return CompletableFuture.failedFuture(new CancellationException("The engine has no state."));
            }
            Path file = directory.resolve("snapshot-" + snapshotNumber.incrementAndGet() + "-" + frozen.index());
            task = new SnapshotTask(flushes.store, frozen, file, isSpare);
            flushes.plan(task);
        } finally {
            lock.unlock();
        }
        flushes.queueSnapshot(task);
        return task.result;
    }

    @Override
    public CompletableFuture<Void> shrinkStore() {
        return flushes.queueShrink();
    }

    @Override
    public void giveUpSnapshot() {
        flushes.cancelSnapshots();
    }

    @Override
    public boolean isHeldUp() {
        Stopwatch waiting = heldUp;
        return waiting != null && waiting.elapsed().toSeconds() >= HELD_UP_SECONDS;
    }

    @Override
    public long writeDelayNanos(int entryBytes) {
        return flushes.writeDelayNanos(entryBytes);
    }

    @Override
    public StoreStatus storeStatus() {
        StateView newest = visible.newest();
        ShardMeta meta = newest.meta();
        LayeredStore store = newest.store();
        return new StoreStatus(
                meta == null ? 0 : meta.level(),
                newest.counts().dataBytes(),
                store.hasHardLinks(),
                store.replacedLinkedBytes(),
                services.reserve().recentRoomBytes(),
                flushes.merger.waitsForRoom());
    }

    @Override
    public void tick() {
        flushes.tick(visible.newest().counts().dataBytes());
    }

    @Override
    public void scrub() {
        flushes.scrubUrgently();
    }

    @Override
    public void scrubSlowly() {
        flushes.queueScrub(Long.MAX_VALUE, false);
    }

    @Override
    public void pause() {
        flushes.cancelSnapshots();
        lock.lock();
        try {
            paused = true;
            visible.close();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void load(SnapshotFile snapshot) throws IOException, EngineFailedException {
        load(snapshot, false);
    }

    @Override
    public void loadVerified(SnapshotFile snapshot) throws IOException, EngineFailedException {
        load(snapshot, true);
    }

    private synchronized void load(SnapshotFile snapshot, boolean isVerified)
            throws IOException, EngineFailedException {
        checkNotFailed();
        if (closed) {
            throw new EngineClosedException("The engine of shard " + identity.shard() + " is closed.");
        }
        pause();
        flushes.close();
        LayeredStore store = services.newStore(files);
        StoredState loaded = null;
        try (Uninterrupted unused = new Uninterrupted()) {
            files.retain(List.of());
            loaded = SnapshotLoader.load(identity, snapshot, services.stores(), store, isVerified);
        } finally {
            // After a failure the engine is empty, so that the old state is not mistaken for the new one.
            lock.lock();
            try {
                use(store, loaded);
                paused = loaded == null;
            } finally {
                lock.unlock();
            }
        }
        visible.reopen();
        LOG.info("event=engine-loaded shard={} keys={} from=\"{}\"", identity.shard(), state.keys(), snapshot);
    }

    @Override
    public List<Long> idleSessions(long shardTimeMillis, int limit) {
        lock.lock();
        try {
            return state.sessions().idle(shardTimeMillis, limit);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void configure(byte[] newConfiguration) {
        lock.lock();
        try {
            configuration = newConfiguration.clone();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public @Nullable ChangedKeys trackChanges(@Nullable ChangedKeys next) {
        lock.lock();
        try {
            ChangedKeys previous = tracked;
            tracked = next;
            return previous;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public EngineStats stats() {
        return visible.stats();
    }

    @Override
    public ReplicaDigests digests() {
        return visible.digests();
    }

    @Override
    public @Nullable String failure() {
        EngineFailure failed = failure.get();
        return failed == null ? null : failed.reason();
    }

    @Override
    public boolean isDamaged() {
        return diskError() != null;
    }

    @Override
    public @Nullable DiskError diskError() {
        EngineFailure failed = failure.get();
        return failed == null ? null : failed.diskError();
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        visible.close();
        flushes.merger.stop();
        flushes.cancelSnapshots();
        try (Uninterrupted unused = new Uninterrupted();
                BackgroundPace.Hurry unusedHurry = services.counters().pace().hurry()) {
            flushes.awaitSnapshots();
            try {
                LOG.info("event=engine-closed shard={} position={}", identity.shard(), flushes.flush(false));
            } catch (StoreException e) {
                fail(visible.position(), e);
            } catch (CancellationException notFlushed) {
                // The engine is empty, paused or has failed.
            } finally {
                flushes.close();
                keepOrDiscardStore();
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("event=close-not-clean shard={} cause=\"{}\"", identity.shard(), e.toString());
        }
    }

    private void keepOrDiscardStore() throws IOException {
        EngineFailure failed = failure.get();
        if (paused || state.meta() == null) {
            files.retain(List.of());
        } else if (failed != null && !failed.leavesStoreIntact()) {
            files.setAside();
            if (failed.diskError() != null) {
                // They may be links to the damaged files, which replaying the log would install again.
                DurableFiles.deleteTree(StagedTables.beside(flushes.store.directory()));
            }
        }
    }

    private void checkServing() throws EngineFailedException {
        checkNotFailed();
        if (paused || closed) {
            throw new EngineClosedException(
                    "The engine of shard " + identity.shard() + " is " + (closed ? "closed." : "paused."));
        }
    }

    private void checkNotFailed() throws EngineFailedException {
        String reason = failure();
        if (reason != null) {
            throw new EngineFailedException(reason);
        }
    }

    @Override
    public void fail(LayeredStore store, Throwable cause) {
        if (!paused && store.equals(flushes.store)) {
            fail(visible.position(), cause);
        }
    }

    private EngineFailedException fail(Position position, Throwable cause) {
        EngineFailure failed = EngineFailure.of(identity.shard(), position, cause);
        if (failure.compareAndSet(null, failed)) {
            LOG.error("event=engine-failed shard={} position={}", identity.shard(), position, cause);
        }
        visible.close();
        flushes.cancelSnapshots();
        return new EngineFailedException(failed.reason(), cause);
    }

    /**
     * The cause of an engine's failure.
     *
     * @param reason human-readable description
     * @param diskError null if the log or a bug is at fault
     * @param leavesStoreIntact whether only a new file could not be written, or the cause says nothing about the files
     */
    private record EngineFailure(String reason, @Nullable DiskError diskError, boolean leavesStoreIntact) {
        static EngineFailure of(ShardId shard, Position position, Throwable cause) {
            String text = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
            DiskError kind = DiskError.of(cause);
            return new EngineFailure(
                    "shard " + shard + " stopped at " + position + ": " + text,
                    kind,
                    (kind != null && !DiskError.isDamage(cause))
                            || cause instanceof IOException
                            || cause instanceof UncheckedIOException);
        }
    }
}
