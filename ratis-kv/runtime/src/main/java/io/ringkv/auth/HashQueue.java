package io.ringkv.auth;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Shares the thread that hashes passwords among keyspaces, by the time that their hashes take. Thread-safe.
 *
 * <p>Invariant: the first hash of an owner waits for at most one hash of each other owner.
 */
final class HashQueue {
    /** The room that the owners divide. */
    private static final int SHARED_MAX = 1_024;

    /** Beyond that room, each owner may still queue a few. */
    static final int QUEUED_MAX = 4 * SHARED_MAX;

    private static final class Lane {
        final String owner;
        final Deque<Runnable> tasks = new ArrayDeque<>();
        long usedNanos;

        Lane(String owner, long usedNanos) {
            this.owner = owner;
            this.usedNanos = usedNanos;
        }
    }

    private final Executor thread;
    private final NanoClock clock;
    private final Map<String, Lane> lanes = new LinkedHashMap<>();
    private int queued;

    /** What the running lane had used at its turn. A new lane starts there, so being idle saves nothing up. */
    private long turnNanos;

    /** @param thread one thread with a queue of {@link #QUEUED_MAX} tasks, which runs none within {@code execute} */
    HashQueue(Executor thread, NanoClock clock) {
        this.thread = thread;
        this.clock = clock;
    }

    /** Queues a task, or throws OVERLOADED. */
    synchronized void add(String owner, Runnable task) {
        Lane lane = lanes.get(owner);
        if (lane != null && FairPool.isShareUsedUp(lane.tasks.size(), queued, SHARED_MAX)) {
            throw overloaded();
        }
        try {
            thread.execute(this::runNext);
        } catch (RejectedExecutionException e) {
            throw overloaded();
        }
        lanes.computeIfAbsent(owner, first -> new Lane(owner, turnNanos)).tasks.add(task);
        queued++;
    }

    static RingKvException overloaded() {
        return new RingKvException(ErrorCode.OVERLOADED, "Too many passwords are waiting to be checked");
    }

    private void runNext() {
        Lane lane;
        Runnable task;
        synchronized (this) {
            lane = lanes.values().stream()
                    .min(Comparator.comparingLong(each -> each.usedNanos))
                    .orElseThrow();
            task = lane.tasks.remove();
            turnNanos = lane.usedNanos;
            queued--;
        }
        long began = clock.nanos();
        try {
            task.run();
        } finally {
            finish(lane, clock.nanos() - began);
        }
    }

    private synchronized void finish(Lane lane, long tookNanos) {
        lane.usedNanos += tookNanos;
        if (lane.tasks.isEmpty()) {
            lanes.remove(lane.owner);
        }
    }
}
