package io.ringkv.server.frontend.read;

import io.ringkv.common.time.NanoClock;
import io.ringkv.server.batch.FairQueue;
import io.ringkv.server.batch.ReplyTarget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs reads that may touch the disk on a bounded number of threads. Thread-safe.
 *
 * <p><b>Batching.</b> Waking a thread costs more than a read from the page cache. So the reads that are offered in one
 * iteration of an event loop go to one thread, and their replies are flushed together. The batch is split only when it
 * is slow: a thread whose read was slow starts another thread, and a timer does the same for a read that does not
 * return.
 *
 * <p><b>Isolation.</b> Shards are served round-robin, and so are the clients of each shard. A shard gets another thread
 * only while it has fewer than are free, so a store that hangs takes at most half of the threads. In the same way, a
 * client may queue another read only while it has queued fewer than there are free slots.
 *
 * <p>Invariant: while a queued read could run, a thread is starting or a check is scheduled; while a reply is not
 * flushed, a check is scheduled. Neither therefore depends on a running read to return.
 */
final class ReadQueue {
    /** A read that takes this long has probably waited for the disk; waking another thread takes less. */
    static final long SLOW_READ_NANOS = 50_000;

    /** How long reads and replies wait behind a read that does not return. */
    static final long CHECK_NANOS = 1_000_000;

    private static final Logger LOG = LoggerFactory.getLogger(ReadQueue.class);

    /** A queued read. Exactly one of {@link #execute} and {@link #reject} is called, once, without a lock held. */
    interface Read {
        /** Identifies the store that is read; compared by equals. */
        Object shard();

        /** Identifies the client, or the keyspace in its place; compared by equals. */
        Object client();

        /** Where the reply goes. */
        ReplyTarget replies();

        /** Whether the client has disconnected or its deadline has passed. */
        boolean isAbandoned();

        /** Reads the store and buffers the reply, without flushing it. */
        void execute();

        /** Answers without reading: the read is abandoned, or there is no slot or thread for it. */
        void reject();
    }

    private static final class Shard {
        /** Each read has size 1. */
        final FairQueue<Read> queued = new FairQueue<>(read -> 1);

        int running;
    }

    private final ReadThreads threads;
    private final int runningMax;
    private final int queuedMax;
    private final Executor loop;
    private final NanoClock clock;

    // Guarded by this.
    /** The shards that have queued or running reads. */
    private final Map<Object, Shard> shards = new HashMap<>();

    /** The shards that have queued reads, in the order in which they are served. */
    private final ArrayDeque<Shard> turns = new ArrayDeque<>();

    private final Set<ReplyTarget> unflushed = new HashSet<>();
    private int queued;
    private int running;
    private boolean starting;
    private boolean checkScheduled;

    /**
     * @param runningMax maximum number of reads that run at the same time
     * @param queuedMax maximum number of queued reads of all clients
     * @param loop runs a task after the current task of the caller's event loop
     */
    ReadQueue(ReadThreads threads, int runningMax, int queuedMax, Executor loop, NanoClock clock) {
        this.threads = threads;
        this.runningMax = runningMax;
        this.queuedMax = queuedMax;
        this.loop = loop;
        this.clock = clock;
    }

    /** Queues a read, or rejects it if there is no slot. Never blocks. */
    void offer(Read read) {
        if (!add(read)) {
            read.reject();
        } else if (claimStart()) {
            // A thread that started now could preempt the loop, and would then get the batch one read at a time.
            start(loop, this::startThread);
        }
    }

    /**
     * Rejects abandoned reads, so that those queued for a hanging store do not use up the memory for requests. Also
     * tries again to start a thread that could not be started before.
     */
    void sweep() {
        remove(Read::isAbandoned).forEach(Read::reject);
        if (claimStart()) {
            startThread();
        }
    }

    private synchronized boolean add(Read read) {
        int free = queuedMax - queued;
        if (queued >= free && queuedBy(read.client()) >= free) {
            return false;
        }
        Shard shard = shards.computeIfAbsent(read.shard(), first -> new Shard());
        if (shard.queued.size() == 0) {
            turns.add(shard);
        }
        shard.queued.add(read.client(), read);
        queued++;
        return true;
    }

    private long queuedBy(Object client) {
        return turns.stream().mapToLong(shard -> shard.queued.bytesOf(client)).sum();
    }

    private synchronized List<Read> remove(Predicate<Read> condition) {
        List<Read> removed = new ArrayList<>();
        turns.forEach(shard -> removed.addAll(shard.queued.removeIf(condition)));
        queued -= removed.size();
        turns.removeIf(shard -> shard.queued.size() == 0);
        shards.values().removeIf(ReadQueue::isIdle);
        return removed;
    }

    private static boolean isIdle(Shard shard) {
        return shard.running == 0 && shard.queued.size() == 0;
    }

    /** Whether the caller must start a thread: a read could run, and no thread is starting for it yet. */
    private synchronized boolean claimStart() {
        if (starting || firstRunnable() == null) {
            return false;
        }
        starting = true;
        return true;
    }

    private @Nullable Shard firstRunnable() {
        for (Shard shard : turns) {
            if (shard.running < runningMax - running) {
                return shard;
            }
        }
        return null;
    }

    private void startThread() {
        start(threads.executor(), this::work);
    }

    private void start(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            // The process is shutting down, or there is currently no memory for a thread.
            startFailed().forEach(Read::reject);
        }
    }

    private synchronized List<Read> startFailed() {
        starting = false;
        return running == 0 ? remove(read -> true) : List.of();
    }

    private void work() {
        Read read = next(null);
        while (read != null) {
            long startedNanos = clock.nanos();
            try {
                read.execute();
            } catch (RuntimeException | Error e) {
                LOG.error("event=queued-read-failed", e);
            }
            boolean slow = clock.nanos() - startedNanos >= SLOW_READ_NANOS;
            read = next(read);
            if (read == null || slow) {
                split();
            }
        }
    }

    /**
     * Takes the next read for this thread; null if none can run.
     *
     * @param finished the thread's previous read; null if it has just started
     */
    private @Nullable Read next(@Nullable Read finished) {
        Read next;
        boolean schedule;
        synchronized (this) {
            if (finished == null) {
                starting = false;
            } else {
                release(finished);
            }
            next = take();
            schedule = next != null && !checkScheduled && (!unflushed.isEmpty() || firstRunnable() != null);
            checkScheduled |= schedule;
        }
        if (schedule) {
            scheduleCheck();
        }
        return next;
    }

    private void release(Read finished) {
        running--;
        unflushed.add(finished.replies());
        shards.computeIfPresent(finished.shard(), (key, shard) -> {
            shard.running--;
            return isIdle(shard) ? null : shard;
        });
    }

    private @Nullable Read take() {
        Shard shard = firstRunnable();
        if (shard == null) {
            return null;
        }
        Read read = shard.queued.poll();
        queued--;
        running++;
        shard.running++;
        turns.remove(shard);
        if (shard.queued.size() > 0) {
            turns.add(shard);
        }
        return read;
    }

    private void scheduleCheck() {
        try {
            threads.timer().runAfter(CHECK_NANOS, this::check);
        } catch (RejectedExecutionException processStopping) {
            check();
        }
    }

    private void check() {
        synchronized (this) {
            checkScheduled = false;
        }
        split();
    }

    /** Flushes the finished reads, and starts another thread if reads are left that could run. */
    private void split() {
        List<ReplyTarget> due;
        synchronized (this) {
            due = new ArrayList<>(unflushed);
            unflushed.clear();
        }
        due.forEach(ReplyTarget::flush);
        if (claimStart()) {
            startThread();
        }
    }
}
