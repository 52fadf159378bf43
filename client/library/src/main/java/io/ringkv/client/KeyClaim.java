package io.ringkv.client;

import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.SpanClaim;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The claim of one attempt of a transaction: its places in the lock queues of the leaders. A claim only keeps
 * competitors away, so an attempt goes on without one that it cannot get. Thread-safe.
 *
 * <p>Invariant: an attempt waits for a shard only while all that it has claimed are lower, so claims cannot deadlock.
 */
final class KeyClaim {
    /** How long a first claim lasts, beyond the time that the attempt is expected to take. */
    static final long HOLD_MILLIS = 500;

    private final Calls calls;
    private final Set<ShardId> shards = ConcurrentHashMap.newKeySet();
    private volatile long id;

    /** @param isRetried whether the client itself repeats the transaction after a conflict */
    KeyClaim(Calls calls, boolean isRetried) {
        this.id = isRetried ? OperationRequest.UNCLAIMED : 0;
        this.calls = calls;
    }

    boolean isRequested() {
        return id > OperationRequest.UNCLAIMED;
    }

    /** The id for the attempt's requests. */
    long id() {
        return id;
    }

    /**
     * Waits for the keys, and completes with whether it got them all. Call it at most once.
     *
     * @param keys with true for those that are written
     * @param spans one that holds a written key is claimed exclusively on all its shards, or two claimants would defeat
     *     each other
     */
    CompletableFuture<Boolean> acquire(
            Map<Bytes, Boolean> keys, Collection<Span> spans, long holdMillis, Duration timeout) {
        id = calls.core().nextClaimId();
        long deadlineNanos = calls.nanos() + timeout.toNanos();
        return calls.withMap(timeout, map -> {
                    NavigableMap<ShardId, ClaimOp.Builder> byShard = new TreeMap<>();
                    for (Span span : spans) {
                        SpanClaim.Builder claim =
                                SpanClaim.newBuilder().setStart(span.start()).setEnd(span.end());
                        keys.entrySet().stream()
                                .filter(Map.Entry::getValue)
                                .map(key -> Operations.view(key.getKey()))
                                .filter(span::contains)
                                .findAny()
                                .ifPresent(claim::setWritten);
                        span.shardsIn(map)
                                .forEach(shard -> byShard.computeIfAbsent(shard.id(), first -> ClaimOp.newBuilder())
                                        .addSpans(claim));
                    }
                    keys.forEach((key, written) -> {
                        if (spans.stream().anyMatch(span -> span.contains(Operations.view(key)))) {
                            return;
                        }
                        ClaimOp.Builder claim = byShard.computeIfAbsent(
                                Objects.requireNonNull(map.shardFor(Operations.token(key)))
                                        .id(),
                                first -> ClaimOp.newBuilder());
                        if (written) {
                            claim.addExclusive(Operations.view(key));
                        } else {
                            claim.addShared(Operations.view(key));
                        }
                    });
                    return acquireRest(byShard, holdMillis, deadlineNanos);
                })
                .exceptionally(failure -> false);
    }

    private CompletableFuture<Boolean> acquireRest(
            NavigableMap<ShardId, ClaimOp.Builder> rest, long holdMillis, long deadlineNanos) {
        Map.Entry<ShardId, ClaimOp.Builder> next = rest.pollFirstEntry();
        Duration left = Duration.ofNanos(deadlineNanos - calls.nanos());
        if (next == null || left.toMillis() < 1) {
            return Calls.done(next == null);
        }
        shards.add(next.getKey());
        // The claim on this shard must also outlast the wait for the others.
        return send(next.getKey(), next.getValue().build(), rest.isEmpty() ? holdMillis : 2 * holdMillis, left)
                .thenCompose(granted -> acquireRest(rest, holdMillis, deadlineNanos));
    }

    /** Notes that a shard has answered the attempt's TXN or PREPARE, which ends the claim there. */
    void ended(ShardId shard) {
        shards.remove(shard);
    }

    /** Releases what is left. A claim whose release is lost ends by itself. */
    void release() {
        for (ShardId shard : shards) {
            ended(shard);
            var unused = send(shard, ClaimOp.getDefaultInstance(), 0, Duration.ofMillis(HOLD_MILLIS));
        }
    }

    private CompletableFuture<Reply> send(ShardId shard, ClaimOp claim, long holdMillis, Duration timeout) {
        return calls.call(ShardCalls.request(
                        OperationType.OPERATION_TYPE_CLAIM, claim, new OperationRequest.Target.Shard(shard), timeout)
                .inTransaction(id, holdMillis));
    }
}
