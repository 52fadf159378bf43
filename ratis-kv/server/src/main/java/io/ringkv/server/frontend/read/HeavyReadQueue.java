package io.ringkv.server.frontend.read;

import io.ringkv.server.batch.FairQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Reads that would hold up others on an event loop wait here for one of a few threads: the clients in turn, one read each.
 *
 * <p>A client may have no more of them wait than are free for all others. So one that scans without end delays another by one
 * page, and never takes its place. Thread-safe.
 */
public final class HeavyReadQueue {
    /** Most that wait, of all clients together. */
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
            // The process stops, or there is no memory for a thread at the moment.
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
