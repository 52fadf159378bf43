package io.ringkv.server.frontend;

import java.util.concurrent.atomic.AtomicLong;

/**
 * A memory budget shared by all clients of a server, either for unanswered requests or for unread results. Thread-safe.
 *
 * <p>A client's allowance shrinks as the budget fills ({@link #leavesRoom}): clients that hold on to memory end up with
 * equal shares, and one more such share stays free for a new client.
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
     * Whether a client that holds this many bytes may take more. It may hold neither more than its own maximum nor more
     * than is left for all others. A client that holds nothing may exceed the limit, so that every client makes
     * progress, but only up to twice the limit, because thousands may arrive at once.
     */
    boolean leavesRoom(long held, long heldMax) {
        long now = used.get();
        return held <= 0 ? now < 2 * limit : held < Math.min(heldMax, limit - now);
    }

    /** Charges bytes even beyond the limit, because they are already allocated. */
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
