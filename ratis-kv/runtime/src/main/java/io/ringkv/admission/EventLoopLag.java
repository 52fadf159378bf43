package io.ringkv.admission;

import io.ringkv.common.time.NanoClock;
import io.ringkv.fairness.PressureController;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.ObjLongConsumer;

/**
 * Measures {@link CpuPressure} as the time by which a timer on an event loop is late. That covers both the loop's own
 * backlog and its wait for a core, also under a CPU quota. It measures only while somebody asks, so that an idle server
 * is not woken.
 */
public final class EventLoopLag implements CpuPressure {
    private static final long PROBE_NANOS = 10_000_000;
    private static final long WINDOW_NANOS = 100_000_000;

    /** For how long a question keeps the probes running, and a request keeps background jobs paced. */
    private static final int MEMORY_WINDOWS = 10;

    private final NanoClock clock;
    private final ObjLongConsumer<Runnable> loop;
    private final AtomicBoolean isProbing = new AtomicBoolean();
    private final Recent asked = new Recent();
    private final Recent requested = new Recent();
    private volatile boolean isHigh;
    private volatile double share = PressureController.SHARE_MIN;

    /** @param loop runs a task after so many nanoseconds, on an event loop that serves requests */
    public EventLoopLag(NanoClock clock, ObjLongConsumer<Runnable> loop) {
        this.clock = clock;
        this.loop = loop;
    }

    /** Probes these event loops in turn, until they are shut down. */
    public static EventLoopLag of(ScheduledExecutorService loops, NanoClock clock) {
        return new EventLoopLag(clock, (probe, nanos) -> {
            try {
                var unused = loops.schedule(probe, nanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException ignored) {
                // The server is stopping, and its last reading stays.
            }
        });
    }

    /** Whether something has happened in the last windows. Most calls of {@link #note} only read. */
    private static final class Recent {
        private volatile int windowsLeft;

        void note() {
            if (windowsLeft != MEMORY_WINDOWS) {
                windowsLeft = MEMORY_WINDOWS;
            }
        }

        /** If this overwrites a note, the next one makes up for it. */
        void age() {
            int left = windowsLeft;
            windowsLeft = Math.max(0, left - 1);
        }

        boolean holds() {
            return windowsLeft > 0;
        }
    }

    @Override
    public void noteRequest() {
        requested.note();
    }

    @Override
    public boolean isHigh() {
        keepProbing();
        return isHigh;
    }

    @Override
    public double backgroundShare() {
        keepProbing();
        return requested.holds() ? share : 1;
    }

    private void keepProbing() {
        asked.note();
        if (!isProbing.get() && isProbing.compareAndSet(false, true)) {
            new Probes().schedule();
        }
    }

    /** One series of probes. After the first is scheduled, only the loop uses it. */
    private final class Probes implements Runnable {
        private final PressureController controller = new PressureController();
        private long windowBeganNanos = clock.nanos();
        private long dueNanos;
        private long lagNanos;
        private int probes;

        void schedule() {
            dueNanos = clock.nanos() + PROBE_NANOS;
            loop.accept(this, PROBE_NANOS);
        }

        @Override
        public void run() {
            long now = clock.nanos();
            lagNanos += now - dueNanos;
            probes++;
            if (now - windowBeganNanos >= WINDOW_NANOS) {
                endWindow(now);
            }
            if (asked.holds()) {
                schedule();
            } else {
                isHigh = false;
                share = PressureController.SHARE_MIN;
                isProbing.set(false);
            }
        }

        private void endWindow(long now) {
            controller.observe(lagNanos / probes);
            isHigh = controller.isHigh();
            share = controller.share();
            asked.age();
            requested.age();
            windowBeganNanos = now;
            lagNanos = 0;
            probes = 0;
        }
    }
}
