package io.ringkv.server.engine;

import io.ringkv.server.engine.ReplicaEngines.Identity;
import io.ringkv.server.engine.ReplicaEngines.Services;
import io.ringkv.server.storage.ReplicaDirectory;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The course of one engine's snapshots: none → being written while the store stands still → its writes being drained → none.
 *
 * <p>Used under the engine's lock, but for {@link #cancel}.
 */
final class SnapshotCycle {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotCycle.class);
    private static final long WAIT_STEP_MILLIS = 1_000;

    private final Identity identity;
    private final Services services;
    private final ReplicaDirectory directory;

    /** The snapshot that is being written, or whose end was not noticed yet. */
    private volatile @Nullable SnapshotTask task;

    private @Nullable SnapshotFile finished;

    /** A store that was exchanged, while readers may still come upon it. */
    private @Nullable StoreHandle former;

    /** Why the last snapshot was not written. */
    private @Nullable String refusal;

    /** The last rebuild of the store was given up because writes waited for it; the next one is not. */
    private boolean isRebuildOwed;

    private volatile boolean heldUp;

    SnapshotCycle(Identity identity, Services services, ReplicaDirectory directory) {
        this.identity = identity;
        this.services = services;
        this.directory = directory;
    }

    /**
     * Whether a new snapshot may begin as far as this engine is concerned; if so, takes the permit of the process.
     *
     * @param bytes of the state to be written
     * @throws IOException if the disk has no room for it
     */
    boolean tryBegin(LayeredStore layers, long bytes) throws IOException {
        return task == null && layers.overlay() == null && services.permit().tryTake(bytes);
    }

    /**
     * Freezes the store and has it written. The permit must have been taken.
     *
     * @param afterwards run on the background thread at the end
     */
    void begin(SnapshotContents contents, LayeredStore layers, Path outbox, Runnable afterwards) {
        StoreHandle base = layers.base();
        if (!base.acquire()) {
            throw new IllegalStateException("The store in use was retired.");
        }
        boolean isWornOut = base.isWornOut(contents.keys(), contents.dataBytes());
        StoreRebuild rebuild = isWornOut && services.permit().allowsRebuild(contents.dataBytes())
                ? new StoreRebuild(identity, services, directory.newStoreFile())
                : null;
        SnapshotTask begun = new SnapshotTask(contents, base, outbox, rebuild, services.permit()::giveBack);
        layers.freeze();
        task = begun;
        try {
            services.background().execute(() -> {
                begun.run();
                afterwards.run();
            });
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The process stops, or there is no memory for a thread at the moment.
            begun.cancel();
        }
    }

    /**
     * Notices the end of a snapshot and moves a slice of the overlay into the store. Bounded work.
     *
     * @return whether the layers are others by it: the overlay is gone, or the store below it was exchanged
     * @throws EngineFailedException if the snapshot found the store damaged
     */
    boolean goOn(LayeredStore layers) throws EngineFailedException {
        SnapshotTask ended = task;
        if (ended != null && ended.isDone()) {
            task = null;
            layers.beginDraining();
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
                former = layers.exchangeBase(rebuilt);
                return true;
            }
        }
        return layers.isDraining() && layers.drain(services.settings().drainRecords());
    }

    /** Call this once readers see the new layers. The old store is deleted in the background, because large files take long. */
    void rearranged() {
        StoreHandle unused = former;
        former = null;
        if (unused != null) {
            try {
                services.background().execute(unused::discardWhenUnused);
            } catch (RejectedExecutionException | OutOfMemoryError e) {
                unused.discardWhenUnused();
            }
        }
    }

    /** Waits for the snapshot when its overlay has outgrown its limit: the shard stands rather than the process falls. */
    void waitForRoom(LayeredStore layers) {
        SnapshotTask writing = task;
        long limit = services.settings().overlayMaxBytes();
        if (writing == null || layers.frozenBytes() <= limit) {
            return;
        }
        LOG.warn(
                "event=apply-waits-for-snapshot shard={} overlayBytes={} limit={}",
                identity.shard(),
                layers.frozenBytes(),
                limit);
        heldUp = true;
        // Gives up the rebuild of the store, so that writes wait less; but never twice in a row, else the store would
        // grow for ever
        // under steady writes.
        isRebuildOwed = !isRebuildOwed && writing.hurry();
        while (!writing.await(WAIT_STEP_MILLIS)) {
            LOG.warn("event=apply-still-waits-for-snapshot shard={}", identity.shard());
        }
        heldUp = false;
    }

    /** Whether {@link #waitForRoom} waits. Any thread. */
    boolean isHeldUp() {
        return heldUp;
    }

    /**
     * The newest snapshot that was not asked for yet, or null.
     *
     * @throws IOException if the disk did not take the last one; once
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

    /** Ends the writing soon, without a file. Any thread, no lock: whoever holds it may be waiting for this very end. */
    void cancel() {
        SnapshotTask writing = task;
        if (writing != null) {
            writing.cancel();
        }
    }

    /** Waits until nothing reads the store on behalf of a snapshot; false when the time is over before. */
    boolean awaitEnd(long timeoutMillis) {
        SnapshotTask writing = task;
        return writing == null || writing.await(timeoutMillis);
    }

    /** Whether a snapshot that has ended found the store damaged, and nobody has asked for that yet. */
    boolean foundDamage() {
        SnapshotTask ended = task;
        return ended != null && ended.isDone() && ended.damage() != null;
    }

    /** Has nothing to do with the store any more; a task under way ends by itself. */
    void forget() {
        cancel();
        task = null;
        SnapshotFile unwanted = finished;
        if (unwanted != null) {
            unwanted.discard();
        }
        finished = null;
        refusal = null;
    }
}
