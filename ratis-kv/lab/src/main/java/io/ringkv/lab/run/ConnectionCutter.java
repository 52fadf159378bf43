package io.ringkv.lab.run;

import java.util.Collections;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Closes all client connections at random intervals, so that replies are lost and the clients must resend requests of
 * unknown outcome. Closing the cutter stops it.
 */
final class ConnectionCutter implements AutoCloseable {
    private final CuttableConnections connections;
    private final AtomicLong cuts = new AtomicLong();
    private final Thread thread;

    private ConnectionCutter(
            CuttableConnections connections,
            SplittableRandom random,
            long meanMillis,
            Supplier<Set<Long>> slowOperations) {
        this.connections = connections;
        this.thread = new Thread(() -> run(random, meanMillis, slowOperations), "lab-cutter");
        thread.setDaemon(true);
    }

    /**
     * Starts cutting.
     *
     * @param meanMillis mean time between two cuts
     * @param slowOperations identifies those that are in flight
     */
    static ConnectionCutter start(
            CuttableConnections connections,
            SplittableRandom random,
            long meanMillis,
            Supplier<Set<Long>> slowOperations) {
        ConnectionCutter cutter = new ConnectionCutter(connections, random, meanMillis, slowOperations);
        cutter.thread.start();
        return cutter;
    }

    /** Connections cut so far. */
    long cuts() {
        return cuts.get();
    }

    /**
     * An operation is cut only once while it is slow. Then it gets time, because one that takes longer than the pauses
     * would never end.
     */
    static boolean isDue(Set<Long> slow, Set<Long> cutWhileSlow) {
        return Collections.disjoint(slow, cutWhileSlow);
    }

    private void run(SplittableRandom random, long meanMillis, Supplier<Set<Long>> slowOperations) {
        Set<Long> cutWhileSlow = Set.of();
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(1 + random.nextLong(2 * meanMillis));
                Set<Long> slow = slowOperations.get();
                if (isDue(slow, cutWhileSlow)) {
                    cutWhileSlow = slow;
                    cuts.addAndGet(connections.cutAll());
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
