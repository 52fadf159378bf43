package io.ringkv.server.frontend.read;

import io.ringkv.server.batch.FairQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Queues reads that would block an event loop for a small thread pool, and serves clients round-robin, one read each.
 *
 * <p>A client may not queue more reads than there are free slots left for all others. A client that scans continuously
 * therefore delays another by one page, and never crowds it out. Thread-safe.
 */
public final class HeavyReadQueue {
    /** Maximum number of queued reads of all clients. */
    static final int WAITING_MAX = 256;

    private final Executor threads;

    /** Each counts for one. Guarded by this. */
    private final FairQueue<Runnable> waiting = new FairQueue<>(read -> 1);

    /** @param threads carries the reads out; its own queue is never longer than this one */
    public HeavyReadQueue(Executor threads) {
        this.threads = threads;
    }

    /** Takes a read over, which will be run once; false if there is no place for it. */
    boolean offer(Object client, Runnable read) {
        synchronized (this) {
            long held = waiting.bytesOf(client);
            int free = WAITING_MAX - waiting.size();
            if (free <= 0 || (held > 0 && held >= free)) {
                return false;
            }
            waiting.add(client, read);
        }
        try {
            threads.execute(this::runNext);
            return true;
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The process is shutting down, or there is currently no memory for a thread.
            return !withdraw(read);
        }
    }

    private synchronized boolean withdraw(Runnable read) {
        return !waiting.removeIf(other -> other == read).isEmpty();
    }

    private void runNext() {
        Runnable next;
        synchronized (this) {
            next = waiting.poll();
        }
        if (next != null) {
            next.run();
        }
    }
}
