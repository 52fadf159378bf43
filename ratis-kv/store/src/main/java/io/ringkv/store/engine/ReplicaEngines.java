package io.ringkv.store.engine;

import com.google.common.util.concurrent.MoreExecutors;
import io.ringkv.common.id.ShardId;
import io.ringkv.shard.Position;
import io.ringkv.store.engine.budget.EngineServices;
import io.ringkv.store.engine.budget.EngineSettings;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.table.DiskError;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.Layers;
import io.ringkv.store.storage.table.StoreCounters;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the engines of a server. Thread-safe. */
public final class ReplicaEngines implements ShardEngines {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicaEngines.class);

    private final EngineServices services;
    private final FlushAndMergeScheduler.Queues queues;

    /** @param services what the engines share */
    public ReplicaEngines(EngineServices services) {
        this.services = services;
        this.queues = new FlushAndMergeScheduler.Queues(
                MoreExecutors.newSequentialExecutor(services::executeIfRunning),
                MoreExecutors.newSequentialExecutor(services::executeIfRunning));
    }

    @Override
    public ShardEngine open(ShardId shard, int incarnation, Path directory, Predicate<Position> known)
            throws IOException {
        ReplicaIdentity identity = new ReplicaIdentity(shard, incarnation);
        TableFiles files = new TableFiles(
                directory,
                services.stores(),
                services.cache(),
                services.settings().tableBytesMax());
        Path manifest = TableFiles.manifestIn(directory);
        LayeredStore store = services.newStore(files);
        try {
            StoredState kept = TableFiles.exists(manifest) ? new StoredState(manifest, (key, record) -> {}) : null;
            if (kept != null
                    && !kept.tables().isEmpty()
                    && identity.matches(kept.header())
                    && known.test(kept.header().position())) {
                store.open(kept);
                try (Layers layers = store.acquire()) {
                    kept.index(layers);
                }
                files.retain(kept.tables());
                LOG.info(
                        "event=engine-opened shard={} incarnation={} state=kept position={} keys={}",
                        shard,
                        incarnation,
                        kept.header().position(),
                        kept.state().keys());
                return new ReplicaEngine(identity, services, queues, files, store, kept);
            }
        } catch (IOException | StoreException e) {
            store.close();
            DiskError.requireDamage(e);
            LOG.warn("event=store-refused shard={} cause=\"{}\"", shard, e.getMessage());
            files.setAside();
        }
        store.close();
        files.refuse();
        LOG.info("event=engine-opened shard={} incarnation={} state=empty", shard, incarnation);
        return new ReplicaEngine(identity, services, queues, files, services.newStore(files), null);
    }

    @Override
    public StoreProvider stores() {
        return services.stores();
    }

    @Override
    public void verify(ShardId shard, int incarnation, SnapshotFile snapshot) throws IOException {
        SnapshotLoader.verify(new ReplicaIdentity(shard, incarnation), snapshot, services.stores());
    }

    @Override
    public EngineSettings settings() {
        return services.settings();
    }

    @Override
    public Executor prefetch() {
        return services.prefetch();
    }

    @Override
    public StoreCounters counters() {
        return services.counters();
    }
}
