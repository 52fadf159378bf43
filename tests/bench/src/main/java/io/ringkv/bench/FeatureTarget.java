package io.ringkv.bench;

import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A store that also has transactions and watches. Implementations are thread-safe. */
interface FeatureTarget extends Target {
    /** Reads decimal balances and adds an amount to each, atomically; retries on a conflict. */
    CompletableFuture<?> add(Map<Bytes, Integer> amounts);

    /** Waits for a lock and releases it at once. */
    CompletableFuture<?> lockAndRelease(Bytes name);

    /**
     * Starts a watcher of each key or prefix, and returns when all of them will see the next change.
     *
     * @param onEvent runs once for each event of each watcher, on any thread
     * @return stops the watchers
     */
    Runnable watch(List<Bytes> keys, boolean prefixes, Runnable onEvent) throws InterruptedException;
}
