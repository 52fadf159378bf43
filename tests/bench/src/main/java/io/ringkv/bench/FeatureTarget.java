package io.ringkv.bench;

import io.ringkv.cli.bench.Target;
import io.ringkv.client.Bytes;
import java.util.concurrent.CompletableFuture;

/** A store that also has transactions and watches. Implementations are thread-safe. */
interface FeatureTarget extends Target {
    /** Reads two decimal balances and moves 1 from the first to the second, atomically; retries on a conflict. */
    CompletableFuture<?> transfer(Bytes from, Bytes to);

    /**
     * Starts independent watchers of one key, and returns when all of them will see its next change.
     *
     * @param onEvent runs once for each event of each watcher, on any thread
     * @return stops the watchers
     */
    Runnable watch(Bytes key, int watchers, Runnable onEvent) throws InterruptedException;
}
