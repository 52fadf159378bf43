package io.ringkv.common.concurrent;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates and stops the daemon threads that a process needs besides its event loops and Raft. */
public final class Threads {

    private static final Logger LOG = LoggerFactory.getLogger(Threads.class);
    private static final long END_SECONDS = 5;

    private Threads() {}

    /** Makes threads called {@code name-1}, {@code name-2}, … */
    public static ThreadFactory named(String name) {
        AtomicInteger number = new AtomicInteger();
        return task -> daemon(name + "-" + number.incrementAndGet(), task);
    }

    /** Creates a daemon thread without starting it. */
    public static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    /**
     * Starts a daemon thread for each task. For rare tasks that block or must not wait: on two cores, the default
     * executor of {@code CompletableFuture} has one thread for the whole JVM.
     */
    public static Executor perTask(String name) {
        return task -> daemon(name, task).start();
    }

    /** Creates a single-threaded scheduler. */
    public static ScheduledThreadPoolExecutor timer(String name) {
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, named(name));
        timer.setRemoveOnCancelPolicy(true);
        return timer;
    }

    /**
     * Creates a pool whose users bound its queue. All threads start at once: if one could not be created later, tasks
     * that others wait for would be lost.
     */
    public static ThreadPoolExecutor pool(int threads, String name) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), named(name));
        pool.prestartAllCoreThreads();
        return pool;
    }

    /** A pool that starts up to this many threads when they are needed, and ends them after a minute without work. */
    public static ThreadPoolExecutor elasticPool(int threads, String name) {
        ThreadPoolExecutor pool =
                new ThreadPoolExecutor(threads, threads, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>(), named(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    /** One thread that exists only while it has work. It rejects a task if this many are already waiting. */
    public static ThreadPoolExecutor worker(String name, int queuedMax) {
        return new ThreadPoolExecutor(0, 1, 10, TimeUnit.SECONDS, new ArrayBlockingQueue<>(queuedMax), named(name));
    }

    /** Runs a task periodically, first after one interval. A failed run does not cancel later runs. */
    public static void repeat(ScheduledExecutorService timer, Runnable task, long everyMillis) {
        var unused = timer.scheduleWithFixedDelay(
                guarded(task, LOG, "event=periodic-task-failed"), everyMillis, everyMillis, TimeUnit.MILLISECONDS);
    }

    /**
     * Wraps a task so that anything it throws is logged. An uncaught throwable would cancel a periodic task, including
     * a temporary lack of direct memory, which the process survives.
     *
     * @param message the log message for a failure
     */
    public static Runnable guarded(Runnable task, Logger log, String message) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                log.error(message, e);
            }
        };
    }

    /** Lets tasks end for a while, then interrupts them. */
    public static void end(ExecutorService executor) throws InterruptedException {
        executor.shutdown();
        if (!executor.awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
            executor.shutdownNow();
        }
    }

    /** Interrupts tasks, and waits for a while for them to end. */
    public static void interrupt(ExecutorService executor) throws InterruptedException {
        executor.shutdownNow();
        if (!executor.awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
            LOG.warn("event=thread-lingers");
        }
    }
}
