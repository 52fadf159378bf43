package io.ringkv.server.barrier;

import java.util.HashSet;
import java.util.Set;

/**
 * Decides how long reads wait for others to share their round. A round costs more than a read, and separate clients
 * cannot batch their reads themselves. So while many clients are reading, a round waits for as many reads as a quarter
 * of them. With few clients it never waits. A later start does not affect linearizability. Pure: the time is passed in.
 */
final class RoundLinger {
    /** Clients are counted in intervals so short that the awaited reads arrive within about a millisecond. */
    private static final long INTERVAL_NANOS = 5_000_000;

    private static final int CLIENTS_MIN = 16;
    private static final int CLIENTS_MAX = 64;
    private static final int CLIENTS_PER_AWAITED_READ = 4;

    private final long lingerNanos;
    private final Set<Object> clients = new HashSet<>();
    private long intervalBeganNanos;
    private int awaitedReads;
    private int reads;
    private long firstReadNanos;

    RoundLinger(long lingerNanos, long nowNanos) {
        this.lingerNanos = lingerNanos;
        this.intervalBeganNanos = nowNanos;
    }

    void readArrived(Object client, long nowNanos) {
        long elapsed = nowNanos - intervalBeganNanos;
        if (elapsed >= INTERVAL_NANOS) {
            boolean isBusy = clients.size() >= CLIENTS_MIN && elapsed < 2 * INTERVAL_NANOS;
            awaitedReads = isBusy ? clients.size() / CLIENTS_PER_AWAITED_READ : 0;
            clients.clear();
            intervalBeganNanos = nowNanos;
        }
        if (clients.size() < CLIENTS_MAX) {
            clients.add(client);
        }
        if (reads++ == 0) {
            firstReadNanos = nowNanos;
        }
    }

    /** How much longer the next round waits; 0 if it should begin now. */
    long delayNanos(long nowNanos) {
        return reads == 0 || reads >= awaitedReads ? 0 : Math.max(0, firstReadNanos + lingerNanos - nowNanos);
    }

    void roundBegan() {
        reads = 0;
    }

    /** The last round needed no other server, so sharing the next would save nothing. */
    void roundWasLocal() {
        clients.clear();
    }
}
