package io.ringkv.lab.run;

import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Closes all client connections at random intervals, so that replies are lost and the clients must resend requests of
 * unknown outcome. Closing the cutter stops it.
 */
final class ConnectionCutter implements AutoCloseable {
    private final CuttableConnections connections;
    private final AtomicLong cuts = new AtomicLong();
    private final Thread thread;

    private ConnectionCutter(
            CuttableConnections connections, SplittableRandom random, long meanMillis, BooleanSupplier mustWait) {
        this.connections = connections;
        this.thread = new Thread(() -> run(random, meanMillis, mustWait), "lab-cutter");
        thread.setDaemon(true);
    }

    /**
     * Starts cutting.
     *
     * @param meanMillis mean time between two cuts
     * @param mustWait postpones the next cut; otherwise an operation that takes longer than the time between cuts would never end
     */
    static ConnectionCutter start(
            CuttableConnections connections, SplittableRandom random, long meanMillis, BooleanSupplier mustWait) {
        ConnectionCutter cutter = new ConnectionCutter(connections, random, meanMillis, mustWait);
        cutter.thread.start();
        return cutter;
    }

    /** Connections cut so far. */
    long cuts() {
        return cuts.get();
    }

    private void run(SplittableRandom random, long meanMillis, BooleanSupplier mustWait) {
        try {
            while (true) {
                TimeUnit.MILLISECONDS.sleep(1 + random.nextLong(2 * meanMillis));
                if (cuts() == 0 || !mustWait.getAsBoolean()) {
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
