package io.ringkv.auth.rules;

import org.jspecify.annotations.Nullable;

/** A limited amount, of which each user may take a {@link UserShare}. Thread-safe. */
public final class SharedLimit {
    private final long limit;
    private final UserCounts users = new UserCounts();
    private long used;

    public SharedLimit(long limit) {
        this.limit = limit;
    }

    /**
     * Takes an amount if it is available, or gives back a negative one.
     *
     * @param user the user's tag; null if only the limit applies
     */
    public synchronized boolean add(@Nullable Integer user, long amount) {
        if (amount > 0
                && (used + amount > limit || (user != null && UserShare.isUsedUp(users.of(user), used, limit)))) {
            return false;
        }
        used += amount;
        if (user != null) {
            users.add(user, amount);
        }
        return true;
    }

    public synchronized long used() {
        return used;
    }
}
