package io.ringkv.server.engine;

import java.util.concurrent.atomic.AtomicLong;

/** The heap that the write buffers of all replicas of one server may use together. Thread-safe. */
public final class WriteBufferBudget {

    private static final int HEAP_PER_BUDGET = 4;

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    /** Creates a budget of this many bytes, 1 or more. */
    public WriteBufferBudget(long limitBytes) {
        if (limitBytes < 1) {
            throw new IllegalArgumentException("limitBytes: " + limitBytes + " (expected: 1 or more)");
        }
        this.limitBytes = limitBytes;
    }

    /** The default budget: a quarter of the heap that the server may use. */
    public static WriteBufferBudget forHeap(long heapBytes) {
        return new WriteBufferBudget(Math.max(1, heapBytes / HEAP_PER_BUDGET));
    }

    /** The size of the budget. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Estimated heap that the write buffers use now. */
    public long usedBytes() {
        return usedBytes.get();
    }
}
