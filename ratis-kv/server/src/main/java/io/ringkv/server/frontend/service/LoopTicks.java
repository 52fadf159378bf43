package io.ringkv.server.frontend.service;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Passes the timer's ticks to the event loop of one call, and drops a tick while the previous one has not run. A late
 * loop would otherwise run many in a row, and so count its own delay against the client. Thread-safe.
 */
final class LoopTicks {
    private final AtomicBoolean isQueued = new AtomicBoolean();

    void offer(Executor loop, Runnable tick) {
        if (isQueued.compareAndSet(false, true)) {
            loop.execute(() -> {
                isQueued.set(false);
                tick.run();
            });
        }
    }
}
