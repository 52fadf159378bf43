package io.ringkv.bench;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** Waits for servers that are starting. Stateless. */
public final class Retries {
    private static final Duration START_TIMEOUT = Duration.ofMinutes(3);
    private static final int PAUSE_MILLIS = 50;

    private Retries() {}

    /** Repeats a call until it succeeds, and throws its last exception after three minutes. */
    public static <T> T untilStarted(Callable<T> call) throws Exception {
        long startedNanos = System.nanoTime();
        while (true) {
            try {
                return call.call();
            } catch (Exception e) {
                if (System.nanoTime() - startedNanos > START_TIMEOUT.toNanos()) {
                    throw e;
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        }
    }
}
