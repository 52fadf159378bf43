package io.ringkv.auth;

import java.util.concurrent.TimeUnit;

/** Allows a burst of events, and then one per interval. Not thread-safe. */
final class TokenBucket {
    private final long intervalNanos;
    private final long burstNanos;
    private long fullAtNanos;

    TokenBucket(int burst, long intervalMillis, long nowNanos) {
        this.intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
        this.burstNanos = (burst - 1) * intervalNanos;
        this.fullAtNanos = nowNanos;
    }

    /** The time until an event is allowed; 0 if one is allowed now. */
    long waitNanos(long nowNanos) {
        return Math.max(0, fullAtNanos - nowNanos - burstNanos);
    }

    boolean isFull(long nowNanos) {
        return fullAtNanos - nowNanos <= 0;
    }

    void take(long nowNanos) {
        fullAtNanos = nowNanos + Math.max(0, fullAtNanos - nowNanos) + intervalNanos;
    }

    void giveBack() {
        fullAtNanos -= intervalNanos;
    }
}
