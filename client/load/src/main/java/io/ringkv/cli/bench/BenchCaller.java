package io.ringkv.cli.bench;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.RingKvException;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One benchmark caller, which sends its next operation when it has the reply to the previous one.
 *
 * <p>Threading: operations never overlap, so the fields need no lock, whichever thread delivers the replies.
 */
final class BenchCaller {
    private static final long REFUSED_MILLIS = 1;

    private final Target target;
    private final BenchData data;
    private final Workload workload;
    private final Tally tally;
    private final BooleanSupplier stopped;
    private final SplittableRandom random;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private long startedNanos;

    /** @param stopped whether to send nothing more; asked before each operation */
    BenchCaller(
            Target target,
            BenchData data,
            Workload workload,
            Tally tally,
            BooleanSupplier stopped,
            SplittableRandom random) {
        this.target = target;
        this.data = data;
        this.workload = workload;
        this.tally = tally;
        this.stopped = stopped;
        this.random = random;
    }

    /** Calls until it is told to stop, on this thread. */
    void runBlocking() {
        while (!stopped.getAsBoolean() && !ended.isDone()) {
            try {
                begin().join();
                answered(null);
            } catch (CompletionException e) {
                answered(e);
            }
        }
        ended.complete(null);
    }

    /** Calls until told to stop, from the threads that deliver the replies. Honours retry-after on a rejection. */
    void runAsync() {
        while (!stopped.getAsBoolean() && !ended.isDone()) {
            CompletableFuture<?> operation = begin();
            if (!operation.isDone()) {
                var unused = operation.whenComplete((result, error) -> {
                    long waitMillis = answered(error);
                    if (waitMillis == 0) {
                        runAsync();
                    } else {
                        after(waitMillis).execute(this::runAsync);
                    }
                });
                return;
            }
            // Already complete: loop, because nested callbacks would overflow the stack.
            answered(operation.handle((result, error) -> error).join());
        }
        ended.complete(null);
    }

    private CompletableFuture<?> begin() {
        startedNanos = System.nanoTime();
        try {
            return workload.start(target, data, random.nextLong());
        } catch (RuntimeException e) {
            // The client rejected the call, for example because its queue is full. An immediate retry would only take
            // CPU time from other callers.
            return CompletableFuture.runAsync(
                    () -> {
                        throw e;
                    },
                    after(REFUSED_MILLIS));
        }
    }

    /** On the timer's own thread: with few processors the default is a new thread for each task. */
    private static Executor after(long millis) {
        return CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS, Runnable::run);
    }

    /** Records the reply and returns its retry-after time in milliseconds, or 0. */
    private long answered(@Nullable Throwable error) {
        Throwable cause = error == null ? null : Futures.cause(error);
        if (cause == null) {
            tally.succeeded(System.nanoTime() - startedNanos);
        } else if (cause instanceof RingKvException failure) {
            tally.failed(failure.code());
            return failure.retryAfterMillis();
        } else {
            ended.completeExceptionally(cause);
        }
        return 0;
    }

    /** Completes when the caller has stopped; fails if it met an exception other than a {@link RingKvException}. */
    CompletableFuture<Void> ended() {
        return ended;
    }
}
