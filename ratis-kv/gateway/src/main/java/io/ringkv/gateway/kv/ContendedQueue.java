package io.ringkv.gateway.kv;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.time.NanoClock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The calls that wait for a contended key, in their order. Confined to one event loop.
 *
 * <p>Invariant: {@link #poll} returns no call that has waited for more than 5 s, or whose connection is closed. A
 * client that has only ended its input may still read, so the time must bound what is done for those that have left.
 */
final class ContendedQueue<C extends ContendedQueue.Waiter> {
    private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long LATE_NANOS = WAIT_NANOS_MAX / 2;

    /** The backlog of an election is served within this time, and is no overload. */
    private static final long OVERLOAD_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A call that has written nothing yet. */
    interface Waiter {
        boolean isConnected();

        void refuse(RingKvException reason);
    }

    private record Entry<C>(C call, long sinceNanos) {}

    private final NanoClock clock;
    private final Deque<Entry<C>> entries = new ArrayDeque<>();

    /** Since when each call has been late at its turn; null if the last one was not. */
    private @Nullable Long lateSinceNanos;

    ContendedQueue(NanoClock clock) {
        this.clock = clock;
    }

    /** Adds a call, or refuses it at once while the queue stays behind. */
    void add(C call) {
        long now = clock.nanos();
        Entry<C> oldest = entries.peek();
        if (lateSinceNanos != null
                && now - lateSinceNanos > OVERLOAD_NANOS
                && oldest != null
                && now - oldest.sinceNanos > LATE_NANOS) {
            call.refuse(overloaded());
        } else {
            entries.add(new Entry<>(call, now));
        }
    }

    /** Takes the next call that is still wanted, and refuses those before it. */
    @Nullable
    C poll() {
        long now = clock.nanos();
        for (Entry<C> next = entries.poll(); next != null; next = entries.poll()) {
            long waited = now - next.sinceNanos;
            if (waited <= LATE_NANOS) {
                lateSinceNanos = null;
            } else if (lateSinceNanos == null) {
                lateSinceNanos = now;
            }
            if (waited <= WAIT_NANOS_MAX && next.call.isConnected()) {
                return next.call;
            }
            next.call.refuse(overloaded());
        }
        return null;
    }

    int size() {
        return entries.size();
    }

    List<C> calls() {
        return entries.stream().map(Entry::call).toList();
    }

    /** Takes all calls, however long they have waited. */
    List<C> drain() {
        List<C> all = calls();
        entries.clear();
        return all;
    }

    private static RingKvException overloaded() {
        return RingKvException.builder(ErrorCode.OVERLOADED)
                .sentence("More calls wait for the key than it can serve in "
                        + TimeUnit.NANOSECONDS.toSeconds(WAIT_NANOS_MAX) + " s, and this one has written nothing")
                .advice("Try again later, or spread the work over several keys")
                .build();
    }
}
