package io.ringkv.server.agent;

/** Exponential backoff after consecutive failures. Confined to the agent's thread. */
final class Backoff {

    private final long minMillis;
    private final long maxMillis;
    private long nextMillis;

    Backoff(long minMillis, long maxMillis) {
        this.minMillis = minMillis;
        this.maxMillis = maxMillis;
        this.nextMillis = minMillis;
    }

    /** How long to wait after one more failure. */
    long failed() {
        long wait = nextMillis;
        nextMillis = Math.min(maxMillis, 2 * nextMillis);
        return wait;
    }

    /** Resets the backoff. */
    void succeeded() {
        nextMillis = minMillis;
    }
}
