package io.ringkv.server.frontend.codec;

import io.ringkv.auth.Caller;
import io.ringkv.memory.FairPool;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Accounts for the memory of one received frame. Requests refer to their bodies inside the frame, so all of it stays
 * until the last one is answered; the budget is charged accordingly, and for the objects that each request needs
 * besides.
 */
public final class FrameLease {
    /**
     * Heap that a request takes beside its bytes in the frame, about: header, exchange, operation, and its places in
     * queues. Without it, a small frame of thousands of tiny requests would take many times what it is charged for.
     */
    public static final int REQUEST_HEAP_BYTES = 512;

    private final FairPool budget;
    private final @Nullable Integer user;
    private final long bytes;
    private final AtomicInteger unanswered;

    private FrameLease(FairPool budget, @Nullable Integer user, long bytes, int requests) {
        this.budget = budget;
        this.user = user;
        this.bytes = bytes;
        this.unanswered = new AtomicInteger(requests);
    }

    /**
     * Takes the memory of a frame from the budget; null when there is not as much left, or the caller has used up its
     * share.
     *
     * @param frameBytes length of the frame
     * @param requests number of requests in it, 1 or more
     */
    public static @Nullable FrameLease take(FairPool budget, @Nullable Caller caller, int frameBytes, int requests) {
        long bytes = frameBytes + (long) requests * REQUEST_HEAP_BYTES;
        Integer user = caller == null ? null : caller.shareTag();
        return budget.tryTake(user, bytes) ? new FrameLease(budget, user, bytes, requests) : null;
    }

    /** One of the frame's requests was answered. */
    public void answered() {
        if (unanswered.decrementAndGet() == 0) {
            budget.release(user, bytes);
        }
    }
}
