package io.ringkv.common.limit;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A count for each user, by the tag that stands for the user in ids and records. Thread-safe. */
public final class UserCounts {
    private final Map<Integer, Long> counts = new ConcurrentHashMap<>();

    /** Adds an amount, which may be negative. */
    public void add(int user, long amount) {
        if (amount != 0) {
            counts.merge(user, amount, (before, added) -> before + added == 0 ? null : before + added);
        }
    }

    public long of(int user) {
        return counts.getOrDefault(user, 0L);
    }
}
