package io.ringkv.auth;

import com.google.common.cache.CacheBuilder;
import java.util.Map;

/** Allows each owner a burst of units, and then one per interval. Not thread-safe. */
public final class Allowances {
    /** Beyond this many owners, the cache evicts the least recently used one, who then gets a full burst again. */
    private static final int OWNERS_MAX = 32_768;

    private final Map<String, TokenBucket> buckets = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(OWNERS_MAX)
            .<String, TokenBucket>build()
            .asMap();
    private final int burst;
    private final long intervalMillis;
    private int ownersAfterSweep;

    public Allowances(int burst, long intervalMillis) {
        this.burst = burst;
        this.intervalMillis = intervalMillis;
    }

    /** Takes the units if the owner has any left. What it lacks of them, it owes. */
    public boolean tryTake(String owner, int units, long nowNanos) {
        if (buckets.size() > 2 * ownersAfterSweep) {
            // A full bucket equals a new one, so the owners that have gone need no memory.
            buckets.values().removeIf(bucket -> bucket.isFull(nowNanos));
            ownersAfterSweep = buckets.size();
        }
        TokenBucket bucket = buckets.computeIfAbsent(owner, first -> new TokenBucket(burst, intervalMillis, nowNanos));
        if (bucket.waitNanos(nowNanos) > 0) {
            return false;
        }
        for (int unit = 0; unit < units; unit++) {
            bucket.take(nowNanos);
        }
        return true;
    }

    int ownerCount() {
        return buckets.size();
    }
}
