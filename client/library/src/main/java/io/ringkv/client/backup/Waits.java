package io.ringkv.client.backup;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.Backoff;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Blocking waits that throw the original failure, and {@code CLIENT_CLOSED} if the thread is interrupted. */
public final class Waits {
    /** How many shards or files are worked on at once. Each needs a few MiB. */
    static final int WORKERS = 8;

    private static final long MAX_BACKOFF_MILLIS = 1000;

    private Waits() {}

    public static <T> T result(Future<T> future) {
        return Futures.await(future);
    }

    /** Returns the results in the order of the items. The first failure stops the other workers. */
    public static <T, R> List<R> inParallel(List<T> items, Function<T, R> work) {
        ExecutorService workers = Executors.newFixedThreadPool(WORKERS);
        try {
            CompletionService<R> finished = new ExecutorCompletionService<>(workers);
            List<Future<R>> results = new ArrayList<>();
            items.forEach(item -> results.add(finished.submit(() -> work.apply(item))));
            for (int i = 0; i < items.size(); i++) {
                result(finished.take());
            }
            return results.stream().map(Waits::result).toList();
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        } finally {
            workers.shutdownNow();
            var unused = Uninterruptibles.awaitTerminationUninterruptibly(workers, 1, TimeUnit.MINUTES);
        }
    }

    /** Repeats the attempt with a random, growing backoff. After the timeout, its failure is thrown. */
    public static <T> T retrying(Duration timeout, Predicate<RingKvException> isTemporary, Supplier<T> attempt) {
        NanoClock clock = NanoClock.system();
        Deadline deadline = Deadline.after(clock, timeout);
        Backoff backoff = new Backoff(50, MAX_BACKOFF_MILLIS);
        while (true) {
            try {
                return attempt.get();
            } catch (RingKvException e) {
                if (!isTemporary.test(e) || deadline.isExpired(clock)) {
                    throw e;
                }
            }
            long millis = backoff.failed();
            sleep(ThreadLocalRandom.current().nextLong(millis / 2, millis));
        }
    }

    /** Whether an operation that is safe to repeat may succeed if it is sent again. */
    public static boolean isTransient(RingKvException failure) {
        return switch (failure.family()) {
            case UNAVAILABLE -> failure.code() != ErrorCode.CLIENT_CLOSED && failure.code() != ErrorCode.RESTORING;
            case NOT_LEADER, OVERLOADED, OUTCOME_UNKNOWN -> true;
            case OK, INVALID_ARGUMENT, NOT_FOUND, CONDITION_FAILED, STALE, READ_ONLY, FORBIDDEN, INTERNAL -> false;
        };
    }

    public static void sleep(long millis) {
        try {
            TimeUnit.MILLISECONDS.sleep(millis);
        } catch (InterruptedException e) {
            throw Futures.interrupted(e);
        }
    }
}
