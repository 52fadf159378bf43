package io.ringkv.testing.coordination;

import io.ringkv.common.Await;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Callers that repeat a call until they are closed. Closing fails if any call has failed. */
public final class BusyCallers implements AutoCloseable {
    private final AtomicLong completed = new AtomicLong();
    private final List<CompletableFuture<Void>> callers = new ArrayList<>();
    private volatile boolean closed;

    /** Returns when they have made two calls each, on average. */
    public BusyCallers(int count, Supplier<CompletableFuture<?>> call) {
        for (int i = 0; i < count; i++) {
            CompletableFuture<Void> ended = new CompletableFuture<>();
            callers.add(ended);
            repeat(call, ended);
        }
        awaitCalls(2L * count);
    }

    private void repeat(Supplier<CompletableFuture<?>> call, CompletableFuture<Void> ended) {
        var unused = CompletableFuture.completedFuture(call)
                .thenCompose(each -> each.get().thenApply(result -> completed.incrementAndGet()))
                .whenComplete((count, failure) -> {
                    if (failure != null) {
                        ended.completeExceptionally(failure);
                    } else if (closed) {
                        ended.complete(null);
                    } else {
                        repeat(call, ended);
                    }
                });
    }

    public void awaitCalls(long count) {
        Await.until(
                count + " calls",
                () -> completed.get() >= count || callers.stream().anyMatch(CompletableFuture::isDone));
    }

    public long completed() {
        return completed.get();
    }

    @Override
    public void close() {
        closed = true;
        callers.forEach(CompletableFuture::join);
    }
}
