package io.ringkv.fairness;

import com.google.common.base.Suppliers;
import com.google.common.hash.Hashing;
import io.ringkv.common.wire.KeyspaceMessages;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Supplier;

/**
 * Remembers which leases were renewed within the last quarter of their TTL. Clients renew after a third, so a renewal
 * of such a lease can wait for its keyspace's share, while no other renewal must. Thread-safe; the time is passed in.
 *
 * <p>Its size is fixed. A lease that it has forgotten counts as due, which is the safe mistake.
 */
public final class FreshLeases {
    private static final int SLOTS = 1 << 17;

    /** A slot has a part of the hash above these bits, and in them the millisecond until which the lease is fresh. */
    private static final int TIME_BITS = 40;

    /** A quarter of the shortest TTL. It also applies to a renewal that is under way or has failed. */
    private static final long SHORTEST_MILLIS = KeyspaceMessages.MIN_LEASE_SECONDS * 1_000 / 4;

    private static final long LONGEST_MILLIS = 60_000;

    private final Supplier<AtomicLongArray> slots = Suppliers.memoize(() -> new AtomicLongArray(SLOTS));
    private final long originNanos;

    public FreshLeases(long nowNanos) {
        this.originNanos = nowNanos;
    }

    /** Notes that a renewal begins, and returns whether it is early. */
    public boolean begin(String keyspace, long lease, long nowNanos) {
        long hash = hashOf(keyspace, lease);
        long slot = slots.get().get(indexOf(hash));
        boolean isFresh = slot >>> TIME_BITS == hash >>> TIME_BITS && slot > slotOf(hash, nowNanos, 0);
        if (!isFresh) {
            slots.get().set(indexOf(hash), slotOf(hash, nowNanos, SHORTEST_MILLIS));
        }
        return isFresh;
    }

    /** Notes that a renewal which began at this time has succeeded. */
    public void renewed(String keyspace, long lease, long ttlSeconds, long beganNanos) {
        long hash = hashOf(keyspace, lease);
        slots.get().set(indexOf(hash), slotOf(hash, beganNanos, Math.min(LONGEST_MILLIS, ttlSeconds * 1_000 / 4)));
    }

    private long slotOf(long hash, long nanos, long moreMillis) {
        return (hash >>> TIME_BITS << TIME_BITS) + (nanos - originNanos) / 1_000_000 + moreMillis;
    }

    private static int indexOf(long hash) {
        return (int) hash & (SLOTS - 1);
    }

    private static long hashOf(String keyspace, long lease) {
        return Hashing.murmur3_128(keyspace.hashCode()).hashLong(lease).asLong();
    }
}
