package io.ringkv.client.operation;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs asynchronous tasks one after the other, so that only one of them holds its memory at a time. Confined to one
 * event loop.
 */
public final class Turns {
    private CompletableFuture<?> last = CompletableFuture.completedFuture(true);

    /** Starts the task once all earlier ones have ended, in whatever way. */
    public <T> CompletableFuture<T> run(Supplier<CompletableFuture<T>> task) {
        CompletableFuture<T> result = last.thenCompose(turn -> task.get());
        last = result.handle((done, failure) -> true);
        return result;
    }
}
