package io.ringkv.server.frontend.read;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.AwaitLockOp;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The clients that wait for the distributed locks of one shard; see AWAIT_LOCK in history.proto. Has no clock and is
 * not thread-safe.
 *
 * <p>Invariant: only the waiter with the lowest ticket reads the key, and it is executed again after each change of the
 * key or of the queue's head. Mutual exclusion does not depend on this class.
 */
final class LockWaiters {
    static final int WAITERS_MAX = 100_000;

    /** A waiter keeps its place for this long after a request. All waiters age together, so dead ones do not add up. */
    static final long PLACE_NANOS = 2_000_000_000;

    /** A queue that was lost with its leader serves nobody for this long, while its waiters return in any order. */
    static final long REBUILD_NANOS = 1_000_000_000;

    /** One request of a waiter. It stays in the queue after it was answered, until the next one replaces it. */
    static final class Poll {
        final AwaitLockOp operation;
        final ByteString ticket;

        /** Whether it was first before its latest execution. */
        boolean isFirst;

        /** Whether that execution also found the key absent. */
        boolean hasTurn;

        private final BooleanSupplier isConnected;
        private final LongPredicate isOverdue;
        private final Runnable execute;
        private boolean hasJoined;
        private boolean isParked;
        private boolean isOutdated;
        private long joinedNanos;
        private long turnRevision = Long.MAX_VALUE;

        Poll(
                AwaitLockOp operation,
                ByteString ticket,
                BooleanSupplier isConnected,
                LongPredicate isOverdue,
                Runnable execute) {
            this.operation = operation;
            this.ticket = ticket;
            this.isConnected = isConnected;
            this.isOverdue = isOverdue;
            this.execute = execute;
        }
    }

    private static final class KeyQueue {
        final NavigableMap<ByteString, Poll> polls = new TreeMap<>(ByteString.unsignedLexicographicalComparator());
        final long createdNanos;
        boolean isRebuilding;
        long usedNanos;

        KeyQueue(long createdNanos, boolean isRebuilding) {
            this.createdNanos = createdNanos;
            this.isRebuilding = isRebuilding;
        }

        @Nullable
        Poll head() {
            return polls.isEmpty() ? null : polls.firstEntry().getValue();
        }
    }

    private final Map<ByteString, KeyQueue> queues = new HashMap<>();
    private final Consumer<Runnable> woken;
    private int waiters;

    /** @param woken receives the executions of parked polls */
    LockWaiters(Consumer<Runnable> woken) {
        this.woken = woken;
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    /**
     * Call it before each execution of a poll. Sets {@code isFirst}, or returns false if there are too many waiters.
     */
    boolean join(Poll poll, long nowNanos) {
        ByteString key = poll.operation.getKey();
        KeyQueue queue = queues.get(key);
        if (!poll.hasJoined) {
            if (poll.operation.getLeave()) {
                if (queue != null) {
                    remove(queue, poll.ticket);
                }
            } else if (Math.max(waiters, queues.size()) >= WAITERS_MAX
                    && (queue == null || !queue.polls.containsKey(poll.ticket))) {
                return false;
            } else {
                queue = queues.computeIfAbsent(
                        key,
                        first -> new KeyQueue(
                                nowNanos, !poll.operation.getTicket().isEmpty()));
                queue.usedNanos = nowNanos;
                Poll former = queue.polls.put(poll.ticket, poll);
                waiters += former == null ? 1 : 0;
                wake(former);
                dropHeads(queue, 0);
            }
            poll.hasJoined = true;
            poll.joinedNanos = nowNanos;
        }
        poll.isOutdated = false;
        poll.isFirst = queue != null && !queue.isRebuilding && poll.equals(queue.head());
        return true;
    }

    /** Call it after a poll has read the state of this revision. Returns true if it must not be answered yet. */
    boolean executed(Poll poll, long revision, boolean mayWait) {
        KeyQueue queue = queues.get(poll.operation.getKey());
        if (queue == null || !poll.equals(queue.polls.get(poll.ticket))) {
            return false;
        }
        if (poll.hasTurn) {
            poll.turnRevision = revision;
        } else if (poll.operation.getWaitMillis() == 0) {
            remove(queue, poll.ticket);
        } else if (mayWait && !poll.operation.getTicket().isEmpty()) {
            poll.isParked = true;
            if (poll.isOutdated) {
                wake(poll);
            }
            return true;
        }
        return false;
    }

    /** The entry that ends at this revision has changed the key. */
    void changed(ByteString key, long revision) {
        KeyQueue queue = queues.get(key);
        if (queue != null) {
            dropHeads(queue, revision);
            wake(queue.head());
        }
    }

    /** Any key may have changed. */
    void allChanged(long revision) {
        queues.keySet().forEach(key -> changed(key, revision));
    }

    /** A waiter whose turn came before a change either holds the lock now, or returns with its ticket. */
    private void dropHeads(KeyQueue queue, long changedRevision) {
        Poll head = queue.head();
        while (head != null && (head.turnRevision < changedRevision || !head.isConnected.getAsBoolean())) {
            remove(queue, head.ticket);
            head = queue.head();
        }
    }

    /** Wakes the polls that have waited long enough, and removes dead waiters. */
    void sweep(long nowNanos) {
        for (KeyQueue queue : queues.values()) {
            for (Poll poll : List.copyOf(queue.polls.values())) {
                if (nowNanos - poll.joinedNanos >= PLACE_NANOS || !poll.isConnected.getAsBoolean()) {
                    remove(queue, poll.ticket);
                } else if (poll.isParked && poll.isOverdue.test(nowNanos)) {
                    wake(poll);
                }
            }
            if (queue.isRebuilding && nowNanos - queue.createdNanos >= REBUILD_NANOS) {
                queue.isRebuilding = false;
                wake(queue.head());
            }
        }
        // An empty queue stays for a while, so that a waiter who lost a race for the key does not start a rebuild.
        queues.values().removeIf(queue -> queue.polls.isEmpty() && nowNanos - queue.usedNanos >= PLACE_NANOS);
    }

    /** Wakes and forgets all waiters. */
    void clear() {
        queues.values().forEach(queue -> queue.polls.values().forEach(this::wake));
        queues.clear();
        waiters = 0;
    }

    private void remove(KeyQueue queue, ByteString ticket) {
        Poll head = queue.head();
        Poll removed = queue.polls.remove(ticket);
        if (removed != null) {
            waiters--;
            wake(removed);
            if (removed.equals(head)) {
                wake(queue.head());
            }
        }
    }

    private void wake(@Nullable Poll poll) {
        if (poll == null) {
            return;
        }
        poll.isOutdated = true;
        if (poll.isParked) {
            poll.isParked = false;
            woken.accept(poll.execute);
        }
    }
}
