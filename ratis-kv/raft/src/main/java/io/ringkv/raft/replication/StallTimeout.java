package io.ringkv.raft.replication;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A timeout for peers that also needs its number of ticks, so that a pause of this process uses up only one. Confined
 * to one loop.
 */
final class StallTimeout {
    private final long timeoutNanos;
    private final long ticks;
    private final Deque<Long> recentTicks = new ArrayDeque<>();

    StallTimeout(long timeoutNanos, long tickNanos) {
        this.timeoutNanos = timeoutNanos;
        this.ticks = timeoutNanos / Math.max(1, tickNanos);
    }

    /** Notes a tick, and returns for how many nanoseconds a peer may have been silent by now. */
    long tick(long now) {
        recentTicks.add(now);
        long oldest = recentTicks.size() > ticks ? recentTicks.removeFirst() : recentTicks.getFirst();
        return Math.max(timeoutNanos, now - oldest);
    }
}
