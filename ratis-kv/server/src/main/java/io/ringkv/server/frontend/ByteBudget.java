package io.ringkv.server.frontend;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Bytes of memory that all clients of a server share, for requests that are not answered yet, or for results that are not
 * taken yet. Thread-safe.
 *
 * <p>What one client may hold shrinks as the memory fills ({@link #leavesRoom}): many that hold on to theirs end up with
 * equal shares, and as large a share is free for whoever comes.
 */
final class ByteBudget {
    private final long limit;
    private final AtomicLong used = new AtomicLong();

    /** @param limit most bytes, 1 or more */
    ByteBudget(long limit) {
        if (limit < 1) {
            throw new IllegalArgumentException("byte budget: " + limit + " (expected: >= 1)");
        }
        this.limit = limit;
    }

    /**
     * Whether a client that holds so many bytes may get more: not more than it may have alone, nor more than is left for
     * all others. One that holds nothing may go beyond the limit, so that everybody gets on; but not beyond twice the limit,
     * because thousands may come at the same moment.
     */
    boolean leavesRoom(long held, long heldMax) {
        long now = used.get();
        return held <= 0 ? now < 2 * limit : held < Math.min(heldMax, limit - now);
    }

    /** Takes bytes whether they are left or not: they are there already. */
    void take(long bytes) {
        used.addAndGet(bytes);
    }

    /** Takes bytes if there are as many left. */
    boolean tryTake(long bytes) {
        long now = used.addAndGet(bytes);
        if (now > limit) {
            used.addAndGet(-bytes);
            return false;
        }
        return true;
    }

    /** Gives back what was taken. */
    void release(long bytes) {
        used.addAndGet(-bytes);
    }

    long used() {
        return used.get();
    }

    long limit() {
        return limit;
    }

    /** How full it is, 0 to 100. */
    int percentUsed() {
        return (int) Math.min(100, used.get() * 100 / limit);
    }
}
