package io.ringkv.memory;

import static com.google.common.base.Preconditions.checkArgument;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Counts an amount, usually bytes, against a limit, and gives each owner at most its {@linkplain #isShareUsedUp share}.
 * An owner is usually the tag of a user. Null stands for members, and for all clients while authentication is disabled;
 * only the limit applies to it. Thread-safe.
 */
public final class FairPool {
    private final long limit;
    private final AtomicLong used = new AtomicLong();
    private final Map<Object, Long> byOwner = new ConcurrentHashMap<>();

    /**
     * An owner in a group. The group has one share, which its members divide by the same rule, so more members gain it
     * nothing.
     */
    public record Member(Object group, Object name) {}

    /** @throws IllegalArgumentException if the limit is not positive */
    public FairPool(long limit) {
        checkArgument(limit >= 1, "limit of a pool: %s (expected: >= 1)", limit);
        this.limit = limit;
    }

    /** Whether an owner has its share of a limit: three quarters of what the others leave, and at least a hundredth. */
    public static boolean isShareUsedUp(long own, long total, long limit) {
        return own > limit / 100 && own >= 3 * (limit - total);
    }

    /** An owner's share if the others leave this much. */
    public static long shareOf(long left) {
        return left * 3 / 4;
    }

    /** Whether the amount is available now, and the owner has not used up its share. */
    public boolean fits(@Nullable Object owner, long amount) {
        long total = used.get();
        if (owner instanceof Member member) {
            long ofGroup = heldBy(member.group);
            return fits(member.group, amount)
                    && !isShareUsedUp(heldBy(owner), ofGroup, shareOf(limit - total + ofGroup));
        }
        return total + amount <= limit && (owner == null || !isShareUsedUp(heldBy(owner), total, limit));
    }

    /** Takes an amount if it {@linkplain #fits fits}, and returns whether it did. */
    public boolean tryTake(@Nullable Object owner, long amount) {
        if (!fits(owner, amount)) {
            return false;
        }
        take(owner, amount);
        if (used.get() > limit) {
            // Another thread has taken the same room.
            release(owner, amount);
            return false;
        }
        return true;
    }

    /** Takes an amount even beyond the limit, because it is already allocated. A negative amount is released. */
    public void take(@Nullable Object owner, long amount) {
        if (owner instanceof Member member) {
            take(member.group, amount);
        } else {
            used.addAndGet(amount);
        }
        if (owner != null && amount != 0) {
            byOwner.merge(owner, amount, (held, added) -> held + added == 0 ? null : held + added);
        }
    }

    public void release(@Nullable Object owner, long amount) {
        take(owner, -amount);
    }

    /**
     * Whether a client that holds this much may start work whose size is not known in advance. It may hold neither more
     * than its own maximum nor more than is left for all others. A client that holds nothing may exceed the limit, so
     * that every client makes progress, but only up to twice the limit, because thousands may arrive at once.
     */
    public boolean leavesRoom(long held, long heldMax) {
        long total = used.get();
        return held <= 0 ? total < 2 * limit : held < Math.min(heldMax, limit - total);
    }

    public long heldBy(Object owner) {
        return byOwner.getOrDefault(owner, 0L);
    }

    public long used() {
        return used.get();
    }

    public long limit() {
        return limit;
    }

    /** How full it is, from 0 to 100. */
    public int percentUsed() {
        return (int) Math.min(100, used.get() * 100 / limit);
    }
}
