package io.ringkv.server.frontend.read;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.batch.DelayTimer;

/**
 * Makes the reads of backups rest as the {@link CpuPressure} demands. They wait on a timer, so that no read thread is
 * held. Thread-safe.
 *
 * <p>Invariant: a read waits for at most {@link #WAIT_NANOS_MAX} and a quarter of its remaining time, so a backup
 * always advances.
 */
final class BackgroundReads {
    private static final long WAIT_NANOS_MAX = 500_000_000;

    private final CpuPressure pressure;
    private final NanoClock clock;
    private final DelayTimer timer;
    private long restEndNanos;

    BackgroundReads(CpuPressure pressure, NanoClock clock, DelayTimer timer) {
        this.pressure = pressure;
        this.clock = clock;
        this.timer = timer;
        this.restEndNanos = clock.nanos();
    }

    /** Queues a read now, or on the timer's thread when the earlier ones have rested. */
    void queueInTurn(long deadlineNanos, Runnable queue) {
        long now = clock.nanos();
        long waitNanos = Math.min(owedNanos(now), (deadlineNanos - now) / 4);
        if (waitNanos > 0) {
            timer.runAfter(waitNanos, queue);
        } else {
            queue.run();
        }
    }

    /** Executes a read, and adds its rest to the wait of the next ones. */
    void execute(Runnable read) {
        long began = clock.nanos();
        read.run();
        long now = clock.nanos();
        addRest(pressure.restNanos(now - began), now);
    }

    private synchronized void addRest(long nanos, long now) {
        restEndNanos = now + Math.min(owedNanos(now) + nanos, WAIT_NANOS_MAX);
    }

    private synchronized long owedNanos(long now) {
        return Math.max(0, restEndNanos - now);
    }
}
