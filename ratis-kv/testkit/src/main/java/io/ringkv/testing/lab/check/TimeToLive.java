package io.ringkv.testing.lab.check;

import io.ringkv.testing.lab.history.Operation;

/** The only safety rule of the checkers that compares times: nothing expires early. Stateless. */
final class TimeToLive {
    /** Allows for a server whose clock runs faster than the history's. */
    private static final double GUARANTEED_SHARE = 0.9;

    private TimeToLive() {}

    /** Whether an observation was complete before the TTL that an operation set could have run out. */
    static boolean outlasts(Operation setter, long ttlMillis, Operation observation) {
        return (observation.endNanos() - setter.startNanos()) / 1e6 < GUARANTEED_SHARE * ttlMillis;
    }
}
