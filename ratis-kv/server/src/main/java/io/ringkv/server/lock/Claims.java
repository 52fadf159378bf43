package io.ringkv.server.lock;

import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.NanoClock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The claims on one shard. A claim is a place in the {@link KeyLockQueue} that a transaction keeps while it reads and
 * commits. A transaction that its caller repeats by hand cannot ask for one, so the leader makes a claim for it if it
 * keeps losing. Thread-safe.
 */
public final class Claims {
    /** A transaction counts as starving when it has met conflicts for this long, with no gap of {@link #GAP_NANOS}. */
    private static final long STARVING_NANOS = TimeUnit.MILLISECONDS.toNanos(700);

    private static final long GAP_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Two attempts of a caller that pauses up to 200 ms before each. */
    private static final long UNASKED_HOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final int LOSERS_MAX = 1_000;

    private final KeyLockQueue queue;
    private final NanoClock clock;
    private final Map<Id, KeyLockQueue.Place> claims = new ConcurrentHashMap<>();
    private final Map<Id, Conflicts> losers = new ConcurrentHashMap<>();
    private final AtomicLong nextUnaskedNanos;

    /** Names a claim among those of all clients. */
    public record Id(Object client, long number) {}

    private record Conflicts(long firstNanos, long lastNanos) {}

    Claims(KeyLockQueue queue, NanoClock clock) {
        this.queue = queue;
        this.clock = clock;
        this.nextUnaskedNanos = new AtomicLong(clock.nanos());
    }

    public KeyLockQueue queue() {
        return queue;
    }

    /**
     * Queues a claim, in place of any with this id.
     *
     * @param deadlineNanos until when it waits
     * @param holdNanos how long it lasts once it is granted
     * @param isAlive whether its client can still use it
     */
    public KeyLockQueue.Place add(
            Id id, LockSet keys, long bytes, long deadlineNanos, long holdNanos, BooleanSupplier isAlive) {
        AtomicLong endNanos = new AtomicLong(deadlineNanos);
        BooleanSupplier hasEnded = () -> !isAlive.getAsBoolean() || endNanos.get() - clock.nanos() <= 0;
        KeyLockQueue.Place place = queue.join(keys, id.client, bytes, hasEnded);
        place.onTurn(granted -> endNanos.set(clock.nanos() + holdNanos));
        leave(claims.put(id, place));
        return place;
    }

    /** Returns the place of a claim, or null. */
    public KeyLockQueue.@Nullable Place find(Id id) {
        return claims.get(id);
    }

    /** Forgets the conflicts of a transaction that has been decided. */
    public void decided(Id id) {
        losers.remove(id);
    }

    public void release(Id id) {
        leave(claims.remove(id));
    }

    private static void leave(KeyLockQueue.@Nullable Place place) {
        if (place != null) {
            place.leave();
        }
    }

    /**
     * Notes a conflict of a transaction that cannot claim its keys, and claims them for it if it is starving. The keys
     * are idle while its client pauses, so a shard makes such claims only at intervals.
     */
    public void conflicted(Id id, LockSet keys, long bytes, BooleanSupplier isAlive) {
        long now = clock.nanos();
        Conflicts earlier = losers.get(id);
        if (earlier == null && losers.size() >= LOSERS_MAX) {
            return;
        }
        long since = earlier == null ? now : earlier.firstNanos;
        losers.put(id, new Conflicts(since, now));
        long next = nextUnaskedNanos.get();
        if (now - since >= STARVING_NANOS
                && now - next >= 0
                && !claims.containsKey(id)
                && nextUnaskedNanos.compareAndSet(next, now + UNASKED_HOLD_NANOS)) {
            add(
                    id,
                    keys,
                    bytes,
                    now + TimeUnit.MILLISECONDS.toNanos(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS),
                    UNASKED_HOLD_NANOS,
                    isAlive);
        }
    }

    /** Sweeps the queue too, and returns false once its replica has closed. */
    boolean sweep() {
        boolean isOpen = queue.sweep();
        long now = clock.nanos();
        claims.values().removeIf(KeyLockQueue.Place::hasLeft);
        losers.values().removeIf(conflicts -> now - conflicts.lastNanos > GAP_NANOS);
        return isOpen;
    }
}
