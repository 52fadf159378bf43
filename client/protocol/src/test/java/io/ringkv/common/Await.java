package io.ringkv.common;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits until another thread or process has made a condition true. */
public final class Await {
    /** Far above what any step takes on a loaded machine; only a broken test waits that long. */
    public static final Duration DEADLINE = Duration.ofSeconds(60);

    private static final long POLL_NANOS = Duration.ofMillis(2).toNanos();

    private Await() {}

    public static void until(BooleanSupplier condition) {
        until("the condition holds", condition);
    }

    public static void until(String what, BooleanSupplier condition) {
        until(what, condition, () -> "");
    }

    /**
     * Returns as soon as the condition holds.
     *
     * @param what the condition in words, for the failure message
     * @param state further details for the failure message
     * @throws AssertionError if it does not hold within the {@link #DEADLINE}, or the thread is interrupted
     */
    public static void until(String what, BooleanSupplier condition, Supplier<String> state) {
        poll(what, condition, state, DEADLINE, POLL_NANOS);
    }

    /** For a condition that is costly to check, and may take minutes. */
    public static void untilSlow(String what, BooleanSupplier condition) {
        poll(what, condition, () -> "", DEADLINE.multipliedBy(10), 100 * POLL_NANOS);
    }

    private static void poll(
            String what, BooleanSupplier condition, Supplier<String> state, Duration deadline, long pollNanos) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - start > deadline.toNanos()
                    || Thread.currentThread().isInterrupted()) {
                throw new AssertionError("Gave up waiting: " + what + "\n" + state.get());
            }
            LockSupport.parkNanos(pollNanos);
        }
    }
}
