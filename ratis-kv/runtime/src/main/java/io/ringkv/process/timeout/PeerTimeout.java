package io.ringkv.process.timeout;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A timeout for a peer that does not count this process's own delay. It runs in steps, each of which starts when the
 * previous one has run. So a pause or a busy event loop uses up at most one step, and the loop reads its sockets
 * between any two.
 */
public final class PeerTimeout implements Runnable {
    private static final int STEPS = 10;

    private final Runnable action;
    private int stepsLeft = STEPS;
    private @Nullable Future<?> steps;

    private PeerTimeout(Runnable action) {
        this.action = action;
    }

    /** Runs the action after the timeout, unless the returned future is cancelled. Call it on the loop. */
    public static Future<?> start(EventExecutor loop, long millis, Runnable action) {
        PeerTimeout timeout = new PeerTimeout(action);
        long stepNanos = TimeUnit.MILLISECONDS.toNanos(millis) / STEPS;
        timeout.steps = loop.scheduleWithFixedDelay(timeout, stepNanos, stepNanos, TimeUnit.NANOSECONDS);
        return timeout.steps;
    }

    @Override
    public void run() {
        if (--stepsLeft == 0) {
            Objects.requireNonNull(steps).cancel(false);
            action.run();
        }
    }
}
