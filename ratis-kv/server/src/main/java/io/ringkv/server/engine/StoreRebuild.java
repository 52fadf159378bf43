package io.ringkv.server.engine;

import io.ringkv.server.engine.ReplicaEngines.Identity;
import io.ringkv.server.engine.ReplicaEngines.Services;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds a store from the snapshot that was just taken of it. A live store does not reclaim the space of deleted
 * keys, and every scan must skip it, so a queue-like workload would otherwise make it grow indefinitely.
 *
 * <p>Thread-safe. A rebuilt store that is never taken is deleted.
 */
final class StoreRebuild {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRebuild.class);

    private final Identity identity;
    private final Services services;
    private final Path file;
    private final AtomicReference<@Nullable StoreHandle> rebuilt = new AtomicReference<>();
    private volatile boolean cancelled;

    /** @param file where the new store goes */
    StoreRebuild(Identity identity, Services services, Path file) {
        this.identity = identity;
        this.services = services;
        this.file = file;
    }

    /** Builds the new store on the calling thread. If that fails, the current store stays in use. */
    void run(SnapshotFile snapshot) {
        if (cancelled) {
            return;
        }
        try {
            SnapshotLoader.Loaded loaded = SnapshotLoader.load(
                    identity.shard(), identity.incarnation(), snapshot, services.stores(), file, () -> cancelled);
            rebuilt.set(services.handle(loaded.store(), file));
            LOG.info(
                    "event=store-rebuilt shard={} keys={}",
                    identity.shard(),
                    loaded.state().keys());
        } catch (CancellationException e) {
            // Cancelled: there is nothing to report.
        } catch (IOException | RuntimeException | AssertionError | InternalError | IllegalAccessError e) {
            // A failure of the new store does not mean that the current one is corrupt.
            LOG.warn("event=store-not-rebuilt shard={} cause=\"{}\"", identity.shard(), e.toString());
        }
        if (cancelled) {
            discard();
        }
    }

    /** Cancels the rebuild, leaving no new store. */
    void cancel() {
        cancelled = true;
        discard();
    }

    private void discard() {
        StoreHandle unwanted = take();
        if (unwanted != null) {
            unwanted.discardWhenUnused();
        }
    }

    /** Hands the new store to the first caller; null if there is none. */
    @Nullable
    StoreHandle take() {
        return rebuilt.getAndSet(null);
    }
}
