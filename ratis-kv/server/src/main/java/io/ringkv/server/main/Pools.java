package io.ringkv.server.main;

import io.ringkv.process.Threads;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Threads of a server for work that would hold others up. */
final class Pools {
    private Pools() {}

    /** Pages and reads of many keys: few threads. What waits is bounded by the door. */
    static ThreadPoolExecutor heavyReads(String name) {
        int threads = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        return started(threads, name);
    }

    /** One thread. What waits is bounded by those who use it: engines by their permit. */
    static ThreadPoolExecutor background(String name) {
        return started(1, name);
    }

    /** None is started later: where there is no memory for a thread, work that others wait for would be lost. */
    private static ThreadPoolExecutor started(int threads, String name) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                threads, threads, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), Threads.named(name));
        pool.prestartAllCoreThreads();
        return pool;
    }
}
