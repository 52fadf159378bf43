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
 * Makes a store anew, out of the snapshot that was just written of it. What removed keys took is not given back by a store in use, and
 * each scan walks over it: where data comes and goes, as in a queue, that would grow without end.
 *
 * <p>Thread-safe. A store that nobody takes is removed.
 */
final class StoreRebuild {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRebuild.class);

    private final Identity identity;
    private final Services services;
    private final Path file;
    private final AtomicReference<@Nullable StoreHandle> made = new AtomicReference<>();
    private volatile boolean isGivenUp;

    /** @param file where the new store goes */
    StoreRebuild(Identity identity, Services services, Path file) {
        this.identity = identity;
        this.services = services;
        this.file = file;
    }

    /** Makes it, on the calling thread. If it cannot be made the store in use stays. */
    void run(SnapshotFile snapshot) {
        if (isGivenUp) {
            return;
        }
        try {
            SnapshotLoader.Loaded loaded = SnapshotLoader.load(
                    identity.shard(), identity.incarnation(), snapshot, services.stores(), file, () -> isGivenUp);
            made.set(services.handle(loaded.store(), file));
            LOG.info(
                    "event=store-rebuilt shard={} keys={}",
                    identity.shard(),
                    loaded.state().keys());
        } catch (CancellationException e) {
            // It was given up.
        } catch (IOException | RuntimeException | AssertionError | InternalError | IllegalAccessError e) {
            // Whatever is wrong with the new one says nothing against the one in use.
            LOG.warn("event=store-not-rebuilt shard={} cause=\"{}\"", identity.shard(), e.toString());
        }
        if (isGivenUp) {
            discard();
        }
    }

    /** Ends it soon, without a new store. */
    void giveUp() {
        isGivenUp = true;
        discard();
    }

    private void discard() {
        StoreHandle unwanted = take();
        if (unwanted != null) {
            unwanted.discardWhenUnused();
        }
    }

    /** The new store, for who asks first; null if there is none. */
    @Nullable
    StoreHandle take() {
        return made.getAndSet(null);
    }
}
