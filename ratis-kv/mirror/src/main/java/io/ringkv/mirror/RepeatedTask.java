package io.ringkv.mirror;

import io.ringkv.common.time.NanoClock;

/**
 * Repeats a task every second, or so rarely that it takes a tenth of the time. A task that fails stays due. Not
 * thread-safe.
 */
final class RepeatedTask {
    private static final long SHORTEST_NANOS = 1_000_000_000;

    private final NanoClock clock;
    private long dueNanos;

    RepeatedTask(NanoClock clock) {
        this.clock = clock;
        this.dueNanos = clock.nanos();
    }

    boolean isDue() {
        return clock.nanos() - dueNanos >= 0;
    }

    void makeDue() {
        dueNanos = clock.nanos();
    }

    void runIfDue(Runnable task) {
        if (isDue()) {
            long start = clock.nanos();
            task.run();
            long end = clock.nanos();
            dueNanos = end + Math.max(SHORTEST_NANOS, 9 * (end - start));
        }
    }
}
