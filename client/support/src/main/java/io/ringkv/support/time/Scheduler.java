package io.ringkv.support.time;

import com.google.common.util.concurrent.MoreExecutors;
import io.ringkv.common.concurrent.Threads;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The timer of a process, and its pool for work that may block. Thread-safe.
 *
 * <p>Invariant: a task that blocks delays only the later tasks of its own {@link Lane}. The timer runs nothing that
 * blocks, and a lane occupies one thread of the pool at a time.
 */
public final class Scheduler implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    /** Enough for a blocked task in every lane and every Raft group. A thread starts only when all others are busy. */
    private static final int THREADS_MAX = 4_096;

    private static final long RETRY_MILLIS = 1_000;
    private static final long CLOSE_SECONDS = 5;
    private static final long NEVER = Long.MAX_VALUE;

    private final ScheduledThreadPoolExecutor timer = Threads.timer("timer");
    private final ExecutorService pool = new ThreadPoolExecutor(
            0, THREADS_MAX, 1, TimeUnit.MINUTES, new SynchronousQueue<>(), Threads.named("background"));

    /** Starts no thread before the first task. Once it is closed, it drops all tasks. */
    public Scheduler() {
        timer.setRejectedExecutionHandler(new ThreadPoolExecutor.DiscardPolicy());
    }

    /** Runs a task on the timer's own thread, so the task must not block. */
    public void runAfter(long delayNanos, Runnable task) {
        var unused = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Runs a task periodically on the timer's own thread, until the result is cancelled. The task must not block. */
    public Future<?> runEvery(long millis, Runnable task) {
        return timer.scheduleWithFixedDelay(guarded(task), millis, millis, TimeUnit.MILLISECONDS);
    }

    /** Runs a task that may block on the pool, in no order with other tasks. */
    public void executeAfter(long millis, Runnable task) {
        runAfter(TimeUnit.MILLISECONDS.toNanos(millis), () -> toPool(guarded(task)));
    }

    private void toPool(Runnable task) {
        try {
            pool.execute(task);
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            executeAfter(RETRY_MILLIS, task);
        }
    }

    private static Runnable guarded(Runnable task) {
        return Threads.guarded(task, LOG, "event=background-task-failed");
    }

    /** Close the lane before what its tasks use. */
    public Lane newLane() {
        return new Lane();
    }

    /** Does not wait for running tasks; closing their lanes does. */
    @Override
    public void close() {
        timer.shutdownNow();
        pool.shutdown();
    }

    /**
     * Runs tasks one after the other, as a thread of their own would. Its users bound the number of tasks that wait.
     */
    public final class Lane implements Executor, AutoCloseable {
        private final Executor inOrder = MoreExecutors.newSequentialExecutor(Scheduler.this::toPool);
        private volatile boolean isStopped;
        private boolean isInterrupted;
        private @Nullable Thread running;

        private Lane() {}

        /** @throws RejectedExecutionException once the lane is stopped */
        @Override
        public void execute(Runnable task) {
            if (!offer(task)) {
                throw new RejectedExecutionException("The lane is stopped.");
            }
        }

        /** Like {@link #execute}, but returns false once the lane is stopped. */
        public boolean offer(Runnable task) {
            if (isStopped) {
                return false;
            }
            inOrder.execute(() -> {
                if (enter(Thread.currentThread())) {
                    guarded(task).run();
                }
                enter(null);
            });
            return true;
        }

        /** Notes the thread that {@link #interrupt} may interrupt, and returns whether tasks may still run. */
        private synchronized boolean enter(@Nullable Thread thread) {
            running = thread;
            return !isInterrupted;
        }

        /** Returns the alarm of a task that runs only when the alarm is set. */
        public Alarm alarm(Runnable task) {
            return new Alarm(this, task, NEVER);
        }

        /** Runs a task with this pause before each run. Setting the returned alarm shortens one pause. */
        public Alarm repeat(Runnable task, long pauseMillis) {
            Alarm alarm = new Alarm(this, task, pauseMillis);
            alarm.within(pauseMillis);
            return alarm;
        }

        /** Ends the alarms and refuses new tasks. It does not wait, so a task of the lane may call it. */
        public void stop() {
            isStopped = true;
        }

        public boolean isStopped() {
            return isStopped;
        }

        /**
         * Stops, interrupts the running task and drops those that wait. Not for tasks that write Raft's files, which an
         * interrupt closes.
         */
        public synchronized void interrupt() {
            stop();
            isInterrupted = true;
            if (running != null) {
                running.interrupt();
            }
        }

        /** Stops, and waits a few seconds for the tasks that were accepted. */
        @Override
        public void close() {
            close(CLOSE_SECONDS);
        }

        /** Stops, and waits up to this long for the tasks that were accepted. */
        public void close(long seconds) {
            stop();
            CountDownLatch drained = new CountDownLatch(1);
            inOrder.execute(drained::countDown);
            try {
                if (!pool.isShutdown() && !drained.await(seconds, TimeUnit.SECONDS)) {
                    LOG.warn("event=background-task-lingers");
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Runs one task in its lane when that task has work. Code that creates work first publishes it and then calls
     * {@link #within}. A task that leaves work for later calls that method itself.
     *
     * <p>Invariant: no wake-up is missed. Each call of {@code within} is followed by a run that begins after the call,
     * even if the task is running at that moment. One run serves all calls before it, and a run that fails is repeated
     * within a second.
     */
    public final class Alarm {
        private final Lane lane;
        private final Runnable task;
        private final long pauseMillis;

        /** The next run is due at most this far in the future. Lets most calls return without a lock or a clock. */
        private volatile long dueWithinMillis = NEVER;

        private @Nullable ScheduledFuture<?> timeout;

        /** Counts the timeouts, so that one that was replaced after it had fired runs nothing. */
        private long generation;

        private Alarm(Lane lane, Runnable task, long pauseMillis) {
            this.lane = lane;
            this.task = task;
            this.pauseMillis = pauseMillis;
        }

        /**
         * Has the task run after this time at the latest, or as soon as its lane is free then. Cheap enough to call for
         * each request.
         */
        public void within(long millis) {
            if (millis < dueWithinMillis) {
                synchronized (this) {
                    if (timeout == null || timeout.getDelay(TimeUnit.MILLISECONDS) > millis) {
                        resetTo(millis);
                    }
                    dueWithinMillis = Math.min(dueWithinMillis, millis);
                }
            }
        }

        /** Replaces the time of the next run, even with a later one. Only for an alarm that one caller owns. */
        public synchronized void resetTo(long millis) {
            if (timeout != null) {
                timeout.cancel(false);
            }
            long own = ++generation;
            timeout = timer.schedule(() -> lane.offer(() -> run(own)), millis, TimeUnit.MILLISECONDS);
            dueWithinMillis = millis;
        }

        private void run(long ofGeneration) {
            synchronized (this) {
                if (ofGeneration != generation || lane.isStopped) {
                    return;
                }
                // Cleared before the task looks for work, so that work which it may not see sets the alarm again.
                timeout = null;
                dueWithinMillis = NEVER;
            }
            long nextMillis = Math.min(pauseMillis, RETRY_MILLIS);
            try {
                task.run();
                nextMillis = pauseMillis;
            } finally {
                within(nextMillis);
            }
        }
    }
}
