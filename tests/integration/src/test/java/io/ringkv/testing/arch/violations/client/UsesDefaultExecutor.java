package io.ringkv.testing.arch.violations.client;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Breaks a rule on purpose: asynchronous work names its executor. */
public final class UsesDefaultExecutor {
    CompletableFuture<Void> start(Runnable task) {
        return CompletableFuture.runAsync(task);
    }

    Executor later() {
        return CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS);
    }
}
