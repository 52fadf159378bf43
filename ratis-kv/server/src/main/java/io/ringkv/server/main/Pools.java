package io.ringkv.server.main;

import io.ringkv.process.Threads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates a server's thread pools for work that would block other threads. */
final class Pools {
    private Pools() {}

    /** Starts a thread when none is idle, and ends it after a minute without work. The frontend bounds the tasks. */
    static ExecutorService reads(String name) {
        return Executors.newCachedThreadPool(Threads.named(name));
    }

    /** A single thread. Its users bound the queue: engines do so with the snapshot permit. */
    static ThreadPoolExecutor background(String name) {
        return started(1, name);
    }

    /**
     * Starts all threads up front: if a thread could not be created later, tasks that others wait for would be lost.
     */
    private static ThreadPoolExecutor started(int threads, String name) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Threads.named(name));
        pool.prestartAllCoreThreads();
        return pool;
    }
}
