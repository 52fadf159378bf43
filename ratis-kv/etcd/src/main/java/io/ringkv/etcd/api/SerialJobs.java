package io.ringkv.etcd.api;

import com.google.common.collect.Iterables;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the jobs of one key in their order, and those of different keys concurrently. Thread-safe.
 *
 * <p>Invariant: a job whose caller leaves before it has started ends at once, and never runs. Each waiting job belongs
 * to a call, so the port's memory bounds their number.
 */
final class SerialJobs {
    private final Executor threads;

    /** Has a key while a thread works for it, or is about to. */
    private final Map<String, Set<Runnable>> waiting = new HashMap<>();

    SerialJobs(Executor threads) {
        this.threads = threads;
    }

    /** @param left once it completes, a job that has not started fails with CANCELLED */
    synchronized <T> CompletableFuture<T> submit(String key, Supplier<T> work, CompletableFuture<?> left) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable job = () -> {
            var unused = result.completeAsync(work, Runnable::run);
        };
        if (!waiting.containsKey(key)) {
            threads.execute(() -> runNext(key));
        }
        waiting.computeIfAbsent(key, first -> new LinkedHashSet<>()).add(job);
        var unused = left.thenRun(() -> {
            if (remove(key, job)) {
                result.completeExceptionally(Status.CANCELLED.asRuntimeException());
            }
        });
        return result;
    }

    private synchronized boolean remove(String key, Runnable job) {
        Set<Runnable> jobs = waiting.get(key);
        return jobs != null && jobs.remove(job);
    }

    /** A key queues for a thread again after each job, so that the keys take turns. */
    private void runNext(String key) {
        Runnable job = take(key);
        if (job != null) {
            job.run();
            try {
                threads.execute(() -> runNext(key));
            } catch (RejectedExecutionException stopping) {
                // The port closes the remaining calls.
            }
        }
    }

    private synchronized @Nullable Runnable take(String key) {
        Runnable first = Iterables.getFirst(waiting.getOrDefault(key, Set.of()), null);
        if (first == null) {
            waiting.remove(key);
        } else {
            remove(key, first);
        }
        return first;
    }
}
