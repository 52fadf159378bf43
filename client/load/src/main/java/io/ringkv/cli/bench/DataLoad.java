package io.ringkv.cli.bench;

import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Writes every benchmark key once, with many puts in flight, before the measurements begin. */
public final class DataLoad {
    private static final int MOST_IN_FLIGHT = 512;

    /** Well below the client's queue limit. */
    private static final int MOST_BYTES_IN_FLIGHT = 16 << 20;

    private DataLoad() {}

    /** How many puts of such data may be unanswered at a time. */
    static int inFlight(BenchData data) {
        int bytes = data.keyBytes() + data.valueBytes();
        return Math.max(1, Math.min(MOST_IN_FLIGHT, MOST_BYTES_IN_FLIGHT / bytes));
    }

    /** Returns when all keys are acknowledged; throws the first failure. */
    public static void run(Target target, BenchData data) throws InterruptedException {
        int inFlight = inFlight(data);
        Semaphore permits = new Semaphore(inFlight);
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        for (int number = 0; number < data.keys() && failure.get() == null; number++) {
            permits.acquire();
            CompletableFuture<?> unused = target.put(data.keyNumber(number), data.value(number))
                    .whenComplete((result, thrown) -> {
                        if (thrown != null) {
                            failure.compareAndSet(null, thrown);
                        }
                        permits.release();
                    });
        }
        permits.acquire(inFlight);
        Throwable first = failure.get();
        if (first instanceof RingKvException known) {
            throw known;
        }
        if (first != null) {
            throw new IllegalStateException("the keys could not be loaded", first);
        }
    }
}
