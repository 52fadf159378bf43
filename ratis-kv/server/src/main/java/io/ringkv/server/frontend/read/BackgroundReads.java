package io.ringkv.server.frontend.read;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import io.ringkv.server.batch.DelayTimer;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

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

    /** Each reader rests only for its own work, so that none can slow another. */
    private final Map<Object, Long> restEndNanos = new ConcurrentHashMap<>();

    BackgroundReads(CpuPressure pressure, NanoClock clock, DelayTimer timer) {
        this.pressure = pressure;
        this.clock = clock;
        this.timer = timer;
    }

    /** Queues a read now, or on the timer's thread when its reader has rested. Readers are compared by equals. */
    void queueInTurn(Object reader, long deadlineNanos, Runnable queue) {
        long now = clock.nanos();
        long waitNanos = Math.min(restEndNanos.getOrDefault(reader, now) - now, (deadlineNanos - now) / 4);
        if (waitNanos > 0) {
            timer.runAfter(waitNanos, queue);
        } else {
            queue.run();
        }
    }

    /** Executes a read, and notes the rest that the reader's next one waits for. */
    void execute(Object reader, Runnable read) {
        long began = clock.nanos();
        read.run();
        long now = clock.nanos();
        restEndNanos.values().removeIf(end -> end - now <= 0);
        restEndNanos.put(reader, now + Math.min(pressure.restNanos(now - began), WAIT_NANOS_MAX));
    }
}
