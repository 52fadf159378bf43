package io.ringkv.server.lock;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardSummary;
import io.ringkv.shard.TransactionTable;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The keys and spans that one request uses. Its maps do not change.
 *
 * @param user whose share of the queue its spans take; null if no share applies
 */
public record LockSet(
        SortedMap<ByteString, LockMode> keys,
        Map<Span, LockMode> spans,
        @Nullable String user) {
    /** Sorts the keys, so that the queue need not compare each of them with each span. */
    public LockSet(Map<ByteString, LockMode> keys, Map<Span, LockMode> spans, @Nullable String user) {
        this(new TreeMap<ByteString, LockMode>(KeyspaceMessages.KEY_ORDER), spans, user);
        this.keys.putAll(keys);
    }

    public static LockSet of(Map<ByteString, LockMode> keys) {
        return new LockSet(keys, Map.of(), null);
    }

    public int size() {
        return keys.size() + spans.size();
    }

    /** Whether a span of either conflicts with a key or span of the other. */
    boolean conflictsBySpan(LockSet other) {
        return hasSpanAgainst(other) || other.hasSpanAgainst(this);
    }

    private boolean hasSpanAgainst(LockSet other) {
        return any(
                spans,
                (span, mode) -> any(other.spans, (theirs, used) -> mode.conflictsWith(used) && span.overlaps(theirs))
                        || any(other.keysIn(span), (key, used) -> mode.conflictsWith(used)));
    }

    private Map<ByteString, LockMode> keysIn(Span span) {
        if (span.isEmpty()) {
            return Map.of();
        }
        return span.end().isEmpty() ? keys.tailMap(span.start()) : keys.subMap(span.start(), span.end());
    }

    boolean conflictsWith(LockSet other) {
        return any(
                        other.keys,
                        (key, used) -> keys.containsKey(key) && keys.get(key).conflictsWith(used))
                || conflictsBySpan(other);
    }

    /** What a claim does not hold of this set. */
    LockSet without(LockSet claim) {
        LockSet rest = new LockSet(new TreeMap<>(keys), new HashMap<>(spans), user);
        rest.keys
                .entrySet()
                .removeIf(key -> key.getValue().isCoveredBy(claim.keys.get(key.getKey()))
                        || any(
                                claim.spans,
                                (span, held) -> key.getValue().isCoveredBy(held) && span.contains(key.getKey())));
        rest.spans
                .entrySet()
                .removeIf(own -> any(
                        claim.spans, (span, held) -> own.getValue().isCoveredBy(held) && span.covers(own.getKey())));
        return rest;
    }

    /** Whether a prepared part, a backup or a split keeps the request from its turn. */
    boolean isLockedIn(ShardSummary state) {
        TransactionTable table = state.transactions();
        Predicate<LockMode> isHeld = mode ->
                state.control().getPaused() || (mode.lasts() && state.control().getHold() != 0);
        return any(
                        keys,
                        (key, mode) -> isHeld.test(mode)
                                || (mode.writes()
                                        ? table.isLocked(InternalKey.data(key))
                                        : table.isWriteLocked(InternalKey.data(key))))
                || any(
                        spans,
                        (span, mode) -> isHeld.test(mode)
                                || (mode.writes() ? table.isLocked(span) : table.isWriteLocked(span)));
    }

    private static <K> boolean any(Map<K, LockMode> locks, BiPredicate<K, LockMode> condition) {
        for (Map.Entry<K, LockMode> lock : locks.entrySet()) {
            if (condition.test(lock.getKey(), lock.getValue())) {
                return true;
            }
        }
        return false;
    }
}
