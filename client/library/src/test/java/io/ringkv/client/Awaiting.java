package io.ringkv.client;

import static org.assertj.core.api.Assertions.fail;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Waits for what happens on other threads. */
public final class Awaiting {

    private static final long LIMIT_SECONDS = 20;

    private Awaiting() {}

    /** Returns as soon as the condition holds; fails if it does not within 20 s. */
    static void until(BooleanSupplier condition) {
        until("the condition", condition);
    }

    /** The same, with a name for what is waited for. */
    public static void until(String what, BooleanSupplier condition) {
        long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(LIMIT_SECONDS);
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - endNanos > 0) {
                fail("waited " + LIMIT_SECONDS + " s for " + what);
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
        }
    }
}
