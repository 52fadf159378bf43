package io.ringkv.auth.rules;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A count for each user, by {@linkplain AccessChanges#tag tag}. Thread-safe. */
public final class UserCounts {
private final Map<Integer, Long> counts = new ConcurrentHashMap<>();

/** Adds an amount, which may be negative but not 0. */
public void add(int user, long amount) { counts.merge(user, amount, (before, added) -> before + added == 0 ? null : before + added); }

public long of(int user) { return counts.getOrDefault(user, 0L); }
}
