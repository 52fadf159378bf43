package io.ringkv.raft.replication;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;

/** A task with at most one pending run, so that one timer serves all groups and entries. Confined to one loop. */
final class DelayedTask {
    private final Runnable task;
    private @Nullable ScheduledFuture<?> pending;

    DelayedTask(Runnable task) {
        this.task = task;
    }

    /** Schedules a run after this delay, unless one is due by then. A run that is due later is cancelled. */
    void runWithin(long delayNanos, ScheduledExecutorService loop) {
        if (pending != null) {
            if (pending.getDelay(NANOSECONDS) <= delayNanos) {
                return;
            }
            pending.cancel(false);
        }
        pending = loop.schedule(this::run, delayNanos, NANOSECONDS);
    }

    private void run() {
        pending = null;
        task.run();
    }
}
