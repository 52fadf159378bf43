package io.ringkv.server.barrier;

import io.ringkv.common.id.GroupId;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Tracks shards whose last confirmation round failed: since when, and whether a voter had a higher term. Decides when a
 * leader that cannot confirm its leadership must step down. Thread-safe; only failed rounds take its lock.
 */
final class FailedRoundTracker {
    /**
     * A series of failed rounds of one shard.
     *
     * @param term the leader's term
     * @param conclusive whether a voter has a higher term, so that asking again is pointless
     * @param sinceNanos when the first round of the series started
     * @param lastNanos when the last one failed
     */
    private record Failure(long term, boolean conclusive, long sinceNanos, long lastNanos) {}

    private final long stepDownAfterNanos;
    private final Map<GroupId, Failure> failures = new ConcurrentSkipListMap<>();

    /** @param stepDownAfterMillis how long a leader may go on failing */
    FailedRoundTracker(long stepDownAfterMillis) {
        this.stepDownAfterNanos = stepDownAfterMillis * 1_000_000;
    }

    /**
     * Whether a voter was found with a term higher than this one, in which the local replica still considers itself
     * leader.
     */
    boolean isDeposed(GroupId group, long term) {
        Failure failure = failures.get(group);
        return failure != null && failure.conclusive() && failure.term() == term;
    }

    /** The shard's leader was confirmed, or it does not lead any more. */
    void forget(GroupId group) {
        if (failures.containsKey(group)) {
            synchronized (this) {
                failures.remove(group);
            }
        }
    }

    /**
     * Records that reads of a shard could not be confirmed.
     *
     * <p>Failures count as consecutive only if the next attempt starts within the step-down time: two failures an hour
     * apart, with no reads in between, say nothing about that hour.
     *
     * @param conclusive whether a voter has a higher term
     * @param startedNanos when the attempt started
     * @param nowNanos when it failed
     * @return whether the leader has failed for so long that it must step down; the count is then reset
     */
    synchronized boolean failed(GroupId group, long term, boolean conclusive, long startedNanos, long nowNanos) {
        Failure failure = failures.get(group);
        long sinceNanos = startedNanos;
        if (failure != null && failure.term() == term && startedNanos - failure.lastNanos() <= stepDownAfterNanos) {
            sinceNanos = failure.sinceNanos();
        }
        if (nowNanos - sinceNanos >= stepDownAfterNanos) {
            failures.remove(group);
            return true;
        }
        failures.put(group, new Failure(term, conclusive, sinceNanos, nowNanos));
        return false;
    }
}
