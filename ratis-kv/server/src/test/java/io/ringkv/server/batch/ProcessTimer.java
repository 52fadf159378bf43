package io.ringkv.server.batch;

import io.ringkv.common.concurrent.Threads;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A real timer for tests: runs delayed and periodic tasks on one thread. Tasks must be short. Thread-safe.
 *
 * <p>A task that throws is logged, and a periodic one goes on.
 */
public final class ProcessTimer implements DelayTimer, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessTimer.class);
    private static final long CLOSE_MILLIS = 2_000;

    private final ScheduledThreadPoolExecutor executor;

    /** @param threadName name of its thread */
    public ProcessTimer(String threadName) {
        executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, threadName);
            thread.setDaemon(true);
            return thread;
        });
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** Does nothing once the timer is closed. */
    @Override
    public void runAfter(long delayNanos, Runnable task) {
        try {
            Future<?> ignored = executor.schedule(logged(task), delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("event=task-dropped reason=\"the timer is closed\"");
        }
    }

    /** Runs the task again and again, with a pause of so long in between, until the timer is closed. */
    public void runEvery(long periodMillis, Runnable task) {
        Future<?> ignored =
                executor.scheduleWithFixedDelay(logged(task), periodMillis, periodMillis, TimeUnit.MILLISECONDS);
    }

    private static Runnable logged(Runnable task) {
        return Threads.guarded(task, LOG, "event=timer-task-failed");
    }

    /** Ends the thread; tasks that are not due are dropped. */
    @Override
    public void close() {
        executor.shutdownNow();
        try {
            if (!executor.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.warn("event=timer-still-busy waitedMillis={}", CLOSE_MILLIS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
