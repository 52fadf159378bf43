package io.ringkv.cli.bench;

import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.RingKvException;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One caller: sends its next operation when it has the answer to the last.
 *
 * <p>Threading: one operation at a time, each begun after the answer to the one before; so the fields need no lock,
 * whichever thread brings the answers.
 */
final class Caller {
    private static final long REFUSED_MILLIS = 1;

    private final RingKvClient client;
    private final BenchData data;
    private final Workload workload;
    private final Tally tally;
    private final BooleanSupplier stopped;
    private final SplittableRandom random;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private long startedNanos;

    /** @param stopped whether to send nothing more; asked before each operation */
    Caller(
            RingKvClient client,
            BenchData data,
            Workload workload,
            Tally tally,
            BooleanSupplier stopped,
            SplittableRandom random) {
        this.client = client;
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

    /** Calls until it is told to stop, from the threads that bring the answers; after a refusal it waits as told. */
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
            // Already here: a loop, because callbacks within callbacks would fill the stack.
            answered(operation.handle((result, error) -> error).join());
        }
        ended.complete(null);
    }

    private CompletableFuture<?> begin() {
        startedNanos = System.nanoTime();
        try {
            return workload.start(client, data, random.nextLong());
        } catch (RuntimeException e) {
            // Refused at once, such as for too much that is unanswered: to ask again at once would only take time from
            // others.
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

    /** Returns how long it was told to stay away, in milliseconds. */
    private long answered(@Nullable Throwable error) {
        Throwable cause = error instanceof CompletionException && error.getCause() != null ? error.getCause() : error;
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

    /** Done when the caller has stopped; failed if it met something that is no error of the store. */
    CompletableFuture<Void> ended() {
        return ended;
    }
}
