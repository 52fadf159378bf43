package io.ringkv.raft.replication;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * By how much the ticks of one timeout have lately been late in total. Pure, and confined to one loop.
 *
 * <p>On a saturated machine, a loop keeps up for a second and then falls seconds behind again. So a lag that several
 * ticks have caused fades slowly. One long delay, such as a pause of the process, is forgotten after one timeout.
 */
final class PeerLoopLag {
    /** The part of a lasting lag that is left after each tick. With the default settings, it halves in 3.4 s. */
    private static final double FADING = 0.98;

    private final long tickNanos;
    private final long ticks;
    private final Deque<Long> delays = new ArrayDeque<>();
    private long dueNanos;
    private long lastingNanos;

    PeerLoopLag(long timeoutNanos, long tickNanos) {
        this.tickNanos = tickNanos;
        this.ticks = timeoutNanos / Math.max(1, tickNanos);
    }

    /** Notes a tick, and returns the lag in nanoseconds. */
    long tick(long now) {
        delays.add(delays.isEmpty() ? 0 : Math.max(0, now - dueNanos));
        dueNanos = now + tickNanos;
        if (delays.size() > ticks) {
            delays.removeFirst();
        }
        long total = 0;
        long longest = 0;
        for (long delay : delays) {
            total += delay;
            longest = Math.max(longest, delay);
        }
        long withoutPause = Math.min(total - longest + Math.min(longest, tickNanos), ticks * tickNanos);
        lastingNanos = Math.max(withoutPause, (long) (lastingNanos * FADING));
        return Math.max(total, lastingNanos);
    }
}
