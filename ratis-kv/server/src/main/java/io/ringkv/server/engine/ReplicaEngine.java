package io.ringkv.server.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.engine.ReplicaEngines.Identity;
import io.ringkv.server.engine.ReplicaEngines.Services;
import io.ringkv.server.log.LogEntry;
import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.EntryOutcome;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardApplier;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.shard.split.ChangedKeys;
import io.ringkv.server.storage.ReplicaDirectory;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import io.ringkv.server.storage.snapshot.SnapshotHeader;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine of one replica: runs the pure state machine over a store that is a cache of the log and snapshots.
 *
 * <p>One lock serializes applying, pausing, loading, draining and closing. It is fair, so an apply waits for at most
 * one slice of draining. Readers never take it.
 *
 * <p>Applying continues while a background thread writes a snapshot (see {@link LayeredStore}). That thread and the
 * applies also drain the write buffers, in slices.
 */
final class ReplicaEngine implements ShardEngine {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaEngine.class);
    private static final long DRAIN_PAUSE_NANOS = 1_000_000;

    private final Identity identity;
    private final Services services;
    private final ReplicaDirectory directory;
    private final VisibleState visible = new VisibleState();
    private final StateReader reader = new StateReader(visible, cause -> fail(visible.position(), cause));
    private final ReentrantLock lock = new ReentrantLock(true);
    private final SnapshotCycle snapshots;
    private final AtomicReference<@Nullable EngineFailure> failure = new AtomicReference<>();

    private LayeredStore layers;
    private ShardState state;
    private ShardApplier applier;
    private byte[] configuration;
    private @Nullable ChangedKeys tracked;
    private volatile boolean paused;
    private volatile boolean closed;

    ReplicaEngine(
            Identity identity,
            Services services,
            ReplicaDirectory directory,
            StoreHandle store,
            Position position,
            ShardState state,
            byte[] configuration) {
        this.identity = identity;
        this.services = services;
        this.directory = directory;
        this.snapshots = new SnapshotCycle(identity, services, directory);
        this.layers = new LayeredStore(store, services.budget(), this::requestDrain);
        this.state = state;
        this.applier = new ShardApplier(state, layers);
        this.configuration = configuration;
        visible.publish(view(position, ChangeSet.EMPTY));
    }

    private StateView view(Position position, ChangeSet pending) {
        return new StateView(layers.layers(), pending, position, state.meta(), StateView.Counts.of(state));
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
        lock.lock();
        try {
            checkServing();
            if (position.index() <= visible.position().index()) {
                return null;
            }
            try {
                advanceLayers();
                snapshots.waitForRoom(layers);
                markChanged();
                ShardApplier.Applied applied = applier.apply(LogEntry.parse(entry));
                StateView newest = view(position, applied.changes());
                visible.publish(newest);
                state.transactions().publishReleases();
                layers.write(applied.changes());
                if (tracked != null) {
                    tracked.note(applied.changes());
                }
                // Watches read the newest changes from the heap, even if the write buffer had no room for them.
                visible.rearrange(state.control().getHistoryOn() ? newest : newest.settled());
                ShardMeta meta = state.meta();
                return new EntryOutcome(position, meta == null ? 0 : meta.revision(), applied.outcomes());
            } catch (Throwable unexpected) {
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
            try {
                advanceLayers();
                visible.publish(view(position, ChangeSet.EMPTY));
            } catch (Throwable unexpected) {
                throw fail(position, unexpected);
            }
        } finally {
            lock.unlock();
        }
    }

    /** Removes the clean marker before the first change after opening, so that a crash cannot leave it behind. */
    private void markChanged() throws IOException {
        try (Uninterrupted unused = new Uninterrupted()) {
            directory.removeMarker();
        }
    }

    @Override
    public @Nullable SnapshotFile pollSnapshot(Path snapshotDirectory) throws IOException, EngineFailedException {
        lock.lock();
        try {
            checkServing();
            try {
                advanceLayers();
                SnapshotFile newest = snapshots.takeFinished();
                ShardMeta meta = state.meta();
                if (newest == null && meta != null && snapshots.tryBegin(layers, state.dataBytes())) {
                    snapshots.begin(() -> contents(meta), layers, snapshotDirectory, this::drainInBackground);
                    publishLayers();
                }
                return newest;
            } catch (IOException refused) {
                throw refused;
            } catch (Throwable unexpected) {
                throw fail(visible.position(), unexpected);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public CompletableFuture<Void> shrinkStore() {
        return snapshots.requestShrink();
    }

    @Override
    public void giveUpSnapshot() {
        snapshots.cancel();
    }

    @Override
    public boolean isHeldUp() {
        return snapshots.isHeldUp();
    }

    private SnapshotContents contents(ShardMeta meta) {
        return new SnapshotContents(
                SnapshotHeader.of(meta, visible.position()),
                meta,
                state.sessions().freeze(),
                configuration,
                state.keys(),
                state.dataBytes(),
                state.digest());
    }

    /** Notices the end of a snapshot and drains one slice. */
    private void advanceLayers() throws EngineFailedException {
        if (snapshots.advance(layers)) {
            publishLayers();
            snapshots.rearranged();
        }
        if (layers.isDraining()) {
            layers.drain(services.settings().drainRecords());
            publishLayers();
        }
    }

    private void publishLayers() {
        visible.rearrange(view(visible.position(), ChangeSet.EMPTY));
    }

    private void requestDrain() {
        try {
            services.background().execute(this::drainInBackground);
        } catch (RejectedExecutionException e) {
            // The process is shutting down, and closing flushes the buffer.
        }
    }

    /**
     * Continues draining when no more entries arrive. Never blocks for long: the same thread writes the snapshots of
     * other shards, whose applies may be waiting for them.
     */
    private void drainInBackground() {
        boolean more = true;
        // The next snapshot needs this thread, so do not wait for it.
        while (more && !isStopped() && snapshots.awaitEnd(0)) {
            // tryLock alone would overtake a waiting apply.
            if (lock.hasQueuedThreads() || !lock.tryLock()) {
                LockSupport.parkNanos(DRAIN_PAUSE_NANOS);
                continue;
            }
            try {
                more = !isStopped();
                if (more) {
                    advanceLayers();
                    more = layers.isDraining();
                }
            } catch (Throwable unexpected) {
                fail(visible.position(), unexpected);
            } finally {
                lock.unlock();
            }
        }
    }

    private boolean isStopped() {
        return paused || closed || failure.get() != null;
    }

    @Override
    public void pause() {
        snapshots.cancel();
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
        snapshots.cancel();
        lock.lock();
        try (Uninterrupted unused = new Uninterrupted()) {
            checkNotFailed();
            if (closed) {
                throw new EngineClosedException("The engine of shard " + identity.shard() + " is closed.");
            }
            paused = true;
            visible.close();
            snapshots.forget();
            tracked = null;
            directory.removeMarker();
            replaceBy(snapshot);
            paused = false;
            visible.reopen(view(snapshot.position(), ChangeSet.EMPTY));
            LOG.info("event=engine-loaded shard={} keys={} from=\"{}\"", identity.shard(), state.keys(), snapshot);
        } finally {
            lock.unlock();
        }
    }

    /** Replaces the current state with that of a snapshot or, if loading fails, with an empty state. */
    private void replaceBy(SnapshotFile snapshot) throws IOException {
        Path file = directory.newStoreFile();
        try {
            SnapshotLoader.Loaded loaded =
                    SnapshotLoader.load(identity.shard(), identity.incarnation(), snapshot, services.stores(), file);
            replaceBy(services.handle(loaded.store(), file), loaded.state(), loaded.configuration());
        } catch (IOException | RuntimeException | Error e) {
            becomeEmpty(e);
            throw e;
        }
    }

    /** Drops the old state, so that it cannot be mistaken for the one that failed to load. */
    private void becomeEmpty(Throwable cause) {
        Path file = directory.newStoreFile();
        try {
            replaceBy(services.handle(services.stores().create(file), file), new ShardState(), new byte[0]);
            visible.replace(view(Position.NONE, ChangeSet.EMPTY));
        } catch (IOException | RuntimeException e) {
            cause.addSuppressed(fail(visible.position(), e));
        }
    }

    private void replaceBy(StoreHandle store, ShardState newState, byte[] newConfiguration) {
        LayeredStore old = layers;
        layers = new LayeredStore(store, services.budget(), this::requestDrain);
        state = newState;
        applier = new ShardApplier(newState, layers);
        configuration = newConfiguration;
        old.discard();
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
        EngineFailure failed = failure.get();
        return failed != null && failed.isDamage();
    }

    @Override
    public void close() {
        snapshots.cancel();
        lock.lock();
        try (Uninterrupted unused = new Uninterrupted()) {
            if (!closed) {
                closed = true;
                visible.close();
                try {
                    closeStore();
                } finally {
                    // The last view must not keep the buffers on the heap.
                    visible.rearrange(visible.newest().with(layers.layers()));
                }
            }
        } catch (IOException | RuntimeException | Error e) {
            LOG.warn("event=close-not-clean shard={} cause=\"{}\"", identity.shard(), e.toString());
        } finally {
            lock.unlock();
        }
    }

    private void closeStore() throws IOException {
        StoreHandle base = layers.layers().store();
        boolean quiet = snapshots.awaitEnd(services.settings().closeTimeoutMillis()) && !snapshots.foundDamage();
        boolean keep = quiet
                && !paused
                && failure.get() == null
                && state.meta() != null
                && base.isWorthKeeping(services.stores(), state.keys(), state.dataBytes());
        if (!keep) {
            layers.discard();
            return;
        }
        if (!layers.closeClean(services.settings().closeTimeoutMillis()) || failure.get() != null) {
            LOG.warn(
                    "event=close-not-clean shard={} cause=\"a reader did not finish in time, or found corruption\"",
                    identity.shard());
            return;
        }
        directory.writeMarker(services.bootId(), visible.position(), base.file(), state, configuration);
        LOG.info("event=engine-closed shard={} position={}", identity.shard(), visible.position());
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

    private EngineFailedException fail(Position position, Throwable cause) {
        EngineFailure failed = EngineFailure.of(identity.shard(), position, cause);
        if (failure.compareAndSet(null, failed)) {
            LOG.error("event=engine-failed shard={} position={}", identity.shard(), position, cause);
        }
        visible.close();
        snapshots.cancel();
        return new EngineFailedException(failed.reason(), cause);
    }

    /**
     * The cause of an engine's failure.
     *
     * @param reason human-readable description
     * @param isDamage whether the store or its disk is at fault rather than the log, so that rebuilding the state from
     *     snapshot and log would fix it
     */
    private record EngineFailure(String reason, boolean isDamage) {

        /** Classifies an unexpected error. MapDB reports corruption through both exceptions and errors. */
        static EngineFailure of(ShardId shard, Position position, Throwable cause) {
            String text = cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
            boolean isDamage = false;
            for (Throwable each = cause; each != null; each = each.getCause()) {
                isDamage |= each instanceof StoreException
                        || each instanceof IOException
                        || each instanceof StateDamagedException
                        || each instanceof AssertionError
                        || each instanceof InternalError;
            }
            return new EngineFailure("shard " + shard + " stopped at " + position + ": " + text, isDamage);
        }
    }
}
