package io.ringkv.server.engine;

import io.ringkv.common.id.ShardId;
import io.ringkv.server.shard.InternalKey;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.storage.CleanMarker;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ReplicaDirectory;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the engines of a server. Thread-safe. */
public final class ReplicaEngines implements ShardEngines {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaEngines.class);

    private final Services services;
    private final Map<Path, Prebuilt> offered = new ConcurrentHashMap<>();

    /**
     * Services shared by all engines of a server.
     *
     * @param stores creates the stores
     * @param background writes snapshots; one thread is enough for all engines. An engine's tasks end soon after it is
     *     closed
     * @param permit allows one snapshot to be written at a time
     * @param budget the heap that all write buffers share
     * @param settings engine limits
     * @param bootId the host's boot id, for the clean marker
     * @param cache the read cache in front of all stores
     */
    public record Services(
            StoreProvider stores,
            Executor background,
            SnapshotPermit permit,
            WriteBufferBudget budget,
            EngineSettings settings,
            String bootId,
            ReadCache cache) {

        /** Services without a read cache. */
        public Services(
                StoreProvider stores,
                Executor background,
                SnapshotPermit permit,
                WriteBufferBudget budget,
                EngineSettings settings,
                String bootId) {
            this(stores, background, permit, budget, settings, bootId, ReadCache.OFF);
        }

        /** Wraps a store in a reference-counted handle. */
        StoreHandle handle(ShardStore store, Path file) {
            return new StoreHandle(store, file, background, cache);
        }
    }

    /**
     * Identifies an engine's replica.
     *
     * @param shard the shard
     * @param incarnation the shard's incarnation
     */
    record Identity(ShardId shard, int incarnation) {}

    /** @param services what the engines share */
    public ReplicaEngines(Services services) {
        this.services = services;
    }

    @Override
    public ShardEngine open(ShardId shard, int incarnation, Path directory, Predicate<Position> known)
            throws IOException {
        Identity identity = new Identity(shard, incarnation);
        ReplicaDirectory files = ReplicaDirectory.open(directory);
        Prebuilt prebuilt = offered.remove(directory);
        if (prebuilt != null) {
            StoreHandle store = services.handle(prebuilt.store(), prebuilt.file());
            if (Files.exists(prebuilt.file()) && known.test(prebuilt.position())) {
                LOG.info("event=engine-opened shard={} incarnation={} state=prebuilt", shard, incarnation);
                return new ReplicaEngine(
                        identity, services, files, store, prebuilt.position(), prebuilt.state(), new byte[0]);
            }
            prebuilt.store().discard();
        }
        ReplicaEngine kept = openKept(identity, files, known);
        if (kept != null) {
            return kept;
        }
        files.removeAllBut(null);
        Path file = files.newStoreFile();
        StoreHandle store = services.handle(services.stores().create(file), file);
        LOG.info("event=engine-opened shard={} incarnation={} state=empty", shard, incarnation);
        return new ReplicaEngine(identity, services, files, store, Position.NONE, new ShardState(), new byte[0]);
    }

    /** Reopens a cleanly closed engine; returns null if its files cannot be trusted. */
    private @Nullable ReplicaEngine openKept(Identity identity, ReplicaDirectory files, Predicate<Position> known)
            throws IOException {
        CleanMarker marker = services.stores().keepsContents() ? files.readMarker() : null;
        if (marker == null
                || !marker.isOf(identity.shard(), identity.incarnation())
                || !known.test(marker.position())
                || !files.storeIsUnchanged(marker)) {
            return null;
        }
        Path file = files.storeFile(marker);
        ShardStore store;
        try {
            store = services.stores().open(file);
            cacheRecords(store, marker.state());
        } catch (IOException e) {
            LOG.warn("event=store-refused shard={} cause=\"{}\"", identity.shard(), e.getMessage());
            return null;
        }
        files.removeAllBut(file);
        LOG.info(
                "event=engine-opened shard={} incarnation={} state=kept position={} keys={}",
                identity.shard(),
                identity.incarnation(),
                marker.position(),
                marker.state().keys());
        return new ReplicaEngine(
                identity,
                services,
                files,
                services.handle(store, file),
                marker.position(),
                marker.state(),
                marker.configuration());
    }

    @Override
    public StoreProvider stores() {
        return services.stores();
    }

    @Override
    public void offer(Prebuilt prebuilt) {
        offered.put(Objects.requireNonNull(prebuilt.file().getParent()), prebuilt);
    }

    @Override
    public void withdraw(Path directory) {
        Prebuilt prebuilt = offered.remove(directory);
        if (prebuilt != null) {
            prebuilt.store().discard();
        }
    }

    @Override
    public void verify(ShardId shard, int incarnation, SnapshotFile snapshot) throws IOException {
        SnapshotLoader.verify(shard, incarnation, snapshot);
    }

    @Override
    public Position closedAt(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return Position.NONE;
        }
        CleanMarker marker = ReplicaDirectory.open(directory).readMarker();
        return marker == null ? Position.NONE : marker.position();
    }

    /** Restores the part of the state that is an index of records. */
    private static void cacheRecords(ShardStore store, ShardState state) throws IOException {
        if (state.internalCounts().records() == 0) {
            return;
        }
        try {
            ShardStore.StoreCursor cursor = store.cursor(new byte[] {InternalKey.INTENT});
            while (cursor.next() && cursor.key()[0] <= InternalKey.META) {
                state.cache(cursor.key(), cursor.record(), true);
            }
            cursor = store.cursor(new byte[] {InternalKey.LEASE});
            while (cursor.next() && cursor.key()[0] == InternalKey.LEASE) {
                state.cache(cursor.key(), cursor.record(), true);
            }
        } catch (RuntimeException | AssertionError | InternalError e) {
            store.discard();
            throw new IOException("The store cannot be read: " + e.getMessage(), e);
        }
    }
}
