package io.ringkv.server.frontend;

import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the memory of one received frame. Requests refer to their bodies inside the frame, so all of it stays
 * until the last one is answered; the budget is charged accordingly, and for the objects that each request needs
 * besides.
 */
public final class FrameLease {
    /**
     * Heap that a request takes beside its bytes in the frame, about: header, exchange, operation, and its places in queues.
     * Without it, a small frame of thousands of tiny requests would take many times what it is charged for.
     */
    public static final int REQUEST_HEAP_BYTES = 512;

    private final ByteBudget budget;
    private final long bytes;
    private final AtomicInteger unanswered;

    private FrameLease(ByteBudget budget, long bytes, int requests) {
        this.budget = budget;
        this.bytes = bytes;
        this.unanswered = new AtomicInteger(requests);
    }

    /**
     * Takes the memory of a frame from the budget; null when there is not as much left.
     *
     * @param frameBytes length of the frame
     * @param requests number of requests in it, 1 or more
     */
    static @Nullable FrameLease take(ByteBudget budget, int frameBytes, int requests) {
        long bytes = frameBytes + (long) requests * REQUEST_HEAP_BYTES;
        return budget.tryTake(bytes) ? new FrameLease(budget, bytes, requests) : null;
    }

    /** One of the frame's requests was answered. */
    void answered() {
        if (unanswered.decrementAndGet() == 0) {
            budget.release(bytes);
        }
    }
}
