package io.ringkv.server.engine;

import io.ringkv.server.storage.buffer.WriteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that the write buffers of all replicas of one server may use together.
 *
 * <p>Buffers may grow until three quarters are in use; after that, writes that need more memory go straight to the
 * store. The rest is kept for the overlay of the one replica that is writing a snapshot, which can exceed the budget by
 * at most one log entry.
 *
 * <p>So that memory does not stay with keys that are no longer written, the oldest buffer is flushed whenever the
 * refused writes add up to a multiple of its size. Flushing at once would gain nothing for a data set that is much
 * larger than the budget, and would make every write pay for both the buffer and the store.
 *
 * <p>Thread-safe.
 */
public final class WriteBufferBudget {

    private static final int BUDGET_PER_OVERLAY = 4;
    private static final int REFUSED_PER_FLUSHED = 2;

    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    /** The buffers that hold memory, oldest first, and how to have each flushed. */
    private final Map<WriteBuffer, Runnable> flushers = new LinkedHashMap<>();

    private long refusedBytes;

    /** Creates a budget of this many bytes, 1 or more. */
    public WriteBufferBudget(long limitBytes) {
        if (limitBytes < 1) {
            throw new IllegalArgumentException("limitBytes: " + limitBytes + " (expected: 1 or more)");
        }
        this.limitBytes = limitBytes;
    }

    /** The size of the budget. */
    public long limitBytes() {
        return limitBytes;
    }

    /** Estimated heap that the write buffers use now. */
    public long usedBytes() {
        return usedBytes.get();
    }

    /** Reserves memory for a buffer, if there is room. */
    boolean tryReserve(long bytes) {
        long limit = limitBytes - limitBytes / BUDGET_PER_OVERLAY;
        for (long used = usedBytes.get(); bytes <= limit - used; used = usedBytes.get()) {
            if (usedBytes.compareAndSet(used, used + bytes)) {
                return true;
            }
        }
        return false;
    }

    /** Reserves memory for an overlay, whether or not there is room. */
    void reserve(long bytes) {
        usedBytes.addAndGet(bytes);
    }

    /**
     * Makes a buffer a candidate for flushing.
     *
     * @param flusher run at most once, by the thread that applies another replica's entry; must not block
     */
    synchronized void register(WriteBuffer buffer, Runnable flusher) {
        flushers.put(buffer, flusher);
    }

    /** Takes back the memory of a buffer or overlay that is no longer used. */
    synchronized void release(WriteBuffer buffer) {
        flushers.remove(buffer);
        usedBytes.addAndGet(-buffer.bytes());
    }

    /** Counts writes that found no room, and has the oldest buffer flushed when that is due. */
    synchronized void noteRefused(long bytes) {
        if (flushers.isEmpty()) {
            return;
        }
        refusedBytes += bytes;
        WriteBuffer oldest = flushers.keySet().iterator().next();
        if (refusedBytes >= REFUSED_PER_FLUSHED * oldest.bytes()) {
            refusedBytes = 0;
            Objects.requireNonNull(flushers.remove(oldest)).run();
        }
    }
}
