package io.ringkv.store.engine.budget;

import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.StoreCounters;
import io.ringkv.store.storage.table.TableFiles;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Services shared by all engines of a server. */
public final class EngineServices {
    private static final Logger LOG = LoggerFactory.getLogger(EngineServices.class);

    private final StoreProvider stores;
    private final Executor background;
    private final DiskReserve reserve;
    private final WriteBufferBudget budget;
    private final EngineSettings settings;
    private final ReadCache cache;
    private final Executor prefetch;
    private final StoreCounters counters;

    /**
     * @param stores creates the stores
     * @param background runs one snapshot, one flush and one merge at a time, for all engines. An engine's tasks end
     *     soon after it is closed
     * @param reserve the disk space that snapshots and merges must leave
     * @param budget the heap that all write buffers share
     * @param settings engine limits
     * @param cache the read cache in front of all stores
     * @param prefetch runs the reads of {@code PrefetchingSource}
     */
    public EngineServices(
            StoreProvider stores,
            Executor background,
            DiskReserve reserve,
            WriteBufferBudget budget,
            EngineSettings settings,
            ReadCache cache,
            Executor prefetch,
            StoreCounters counters) {
        this.stores = stores;
        this.background = background;
        this.reserve = reserve;
        this.budget = budget;
        this.settings = settings;
        this.cache = cache;
        this.prefetch = prefetch;
        this.counters = counters;
    }

    /** Services without a read cache and without prefetching. */
    public EngineServices(
            StoreProvider stores,
            Executor background,
            DiskReserve reserve,
            WriteBufferBudget budget,
            EngineSettings settings) {
        this(stores, background, reserve, budget, settings, ReadCache.OFF, task -> {}, new StoreCounters());
    }

    public StoreProvider stores() {
        return stores;
    }

    public Executor background() {
        return background;
    }

    public DiskReserve reserve() {
        return reserve;
    }

    public WriteBufferBudget budget() {
        return budget;
    }

    public EngineSettings settings() {
        return settings;
    }

    public ReadCache cache() {
        return cache;
    }

    public Executor prefetch() {
        return prefetch;
    }

    public StoreCounters counters() {
        return counters;
    }

    /** Runs a task in the background, unless the process is shutting down. */
    public void executeIfRunning(Runnable task) {
        try {
            background.execute(task);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=store-task-skipped");
        }
    }

    public LayeredStore newStore(TableFiles files) {
        return new LayeredStore(files, budget::add, background, counters);
    }
}
