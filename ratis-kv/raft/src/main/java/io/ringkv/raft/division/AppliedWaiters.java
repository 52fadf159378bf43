package io.ringkv.raft.division;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * Callbacks that wait until the log is applied up to an index. Each waiter runs exactly once: its action when the index
 * is reached, or its close action if the replica closes or fails first.
 *
 * <p>Threading: all methods from any thread; waiters run on the thread that calls {@link #advance} or
 * {@link #failWaiters}, or on the registering one when there is nothing to wait for, never under a lock of this class.
 *
 * <p>Invariant: a waiter for index i that returned from {@link #await} before {@code advance(i)} was called is run by
 * that call. The applying thread looks at {@link #smallest} only, so it pays one volatile read when nobody waits; a
 * waiter therefore looks at the applied index again after it has published itself.
 */
final class AppliedWaiters {
    private record Waiter(long index, Runnable action, Runnable closed) {}

    private final Object lock = new Object();
    private final PriorityQueue<Waiter> waiters = new PriorityQueue<>(Comparator.comparingLong(Waiter::index));
    private volatile long smallest = Long.MAX_VALUE;
    private volatile long applied;
    private boolean stopped;

    AppliedWaiters(long applied) {
        this.applied = applied;
    }

    long applied() {
        return applied;
    }

    void await(long index, Runnable action, Runnable onClosed) {
        if (applied >= index) {
            action.run();
            return;
        }
        boolean refused;
        synchronized (lock) {
            refused = stopped;
            if (!refused) {
                waiters.add(new Waiter(index, action, onClosed));
                smallest = smallestWaiting();
            }
        }
        if (refused) {
            onClosed.run();
        } else if (applied >= index) {
            runReached();
        }
    }

    /** Publishes that everything up to the index is applied and visible; lower indexes than before are ignored. */
    void advance(long index) {
        if (index > applied) {
            applied = index;
        }
        if (smallest <= applied) {
            runReached();
        }
    }

    /**
     * Marks that nothing more will be applied, so that new waiters fail at once. {@link #failWaiters} fails the
     * existing ones.
     */
    void stop() {
        synchronized (lock) {
            stopped = true;
        }
    }

    /** Accepts waiters again after {@link #stop}. */
    void resume() {
        synchronized (lock) {
            stopped = false;
        }
    }

    /** Runs the close action of all waiters, unless {@link #resume} was called meanwhile. */
    void failWaiters() {
        List<Waiter> rest;
        synchronized (lock) {
            if (!stopped) {
                return;
            }
            rest = new ArrayList<>(waiters);
            waiters.clear();
            smallest = Long.MAX_VALUE;
        }
        rest.forEach(waiter -> waiter.closed().run());
    }

    /** {@link #stop} and {@link #failWaiters}. */
    void close() {
        stop();
        failWaiters();
    }

    int waiting() {
        synchronized (lock) {
            return waiters.size();
        }
    }

    private void runReached() {
        List<Waiter> reached = new ArrayList<>();
        synchronized (lock) {
            Waiter head = waiters.peek();
            while (head != null && head.index() <= applied) {
                reached.add(head);
                waiters.remove();
                head = waiters.peek();
            }
            smallest = smallestWaiting();
        }
        reached.forEach(waiter -> waiter.action().run());
    }

    private long smallestWaiting() {
        Waiter head = waiters.peek();
        return head == null ? Long.MAX_VALUE : head.index();
    }
}
