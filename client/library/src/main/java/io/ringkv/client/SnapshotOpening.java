package io.ringkv.client;

import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SnapshotRecord;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Finds one revision for each shard of a snapshot. It asks all shards for their revisions, and only after all have
 * answered, whether a key of the prefixes has changed since. A claim keeps the writers away if one has, and only serves
 * progress.
 *
 * <p>Invariant: the revisions show the prefixes as they were at any instant between the two rounds. A transaction that
 * was committed then but not yet applied had a prepared part, for which the second round waits, and so appears as a
 * change.
 */
final class SnapshotOpening {
    /** For how long a shard that kept no history does so for a snapshot. A longer one is pinned by then. */
    private static final int BRIEF_MILLIS = 10_000;

    /** The history must have this much time left when a shard names its revision. */
    private static final long LEFT_MILLIS_MIN = BRIEF_MILLIS / 2;

    private final Calls calls;
    private final List<KeyFilter> filters;
    private final Duration timeout;
    private final long deadlineNanos;

    /** Whether the shards may be asked for brief history, and whether one has no other. Only on the event loop. */
    private boolean mayBeBrief = true;

    private boolean isBrief;

    SnapshotOpening(Calls calls, Collection<Bytes> prefixes, Duration timeout) {
        if (prefixes.isEmpty() || prefixes.size() > Limits.MAX_SPANS) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The snapshot has " + prefixes.size() + " prefixes; it must have 1 to " + Limits.MAX_SPANS
                            + ", and an empty one stands for all keys");
        }
        prefixes.forEach(prefix -> LimitChecks.checkKeyLength(Math.max(1, prefix.size())));
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        calls.core().checkOpen();
        this.calls = calls;
        this.filters = prefixes.stream()
                .distinct()
                .map(prefix -> new KeyFilter(Operations.view(prefix), true))
                .toList();
        this.timeout = timeout;
        this.deadlineNanos = calls.nanos() + timeout.toNanos();
    }

    CompletableFuture<AsyncSnapshot> start() {
        CompletableFuture<AsyncSnapshot> result = new ClientFuture<>();
        var unused = calls.withMap(timeout, this::open).whenComplete((snapshot, failure) -> {
            if (failure != null) {
                result.completeExceptionally(Futures.cause(failure));
            } else if (result.complete(snapshot)) {
                snapshot.keepPinned();
            }
        });
        return result;
    }

    private CompletableFuture<AsyncSnapshot> open(ShardMap map) {
        SnapshotRecord.Builder record = SnapshotRecord.newBuilder()
                .setClusterId(IdMessages.toBytes(map.cluster()))
                .addAllPrefixes(filters.stream().map(KeyFilter::key).toList())
                .setReader(AsyncSnapshot.newReader(calls));
        List<TokenRange> shards = filters.stream()
                .flatMap(filter -> filter.span().shardsIn(map).stream())
                .map(ShardRecord::range)
                .distinct()
                .toList();
        return attempt(shards, new KeyClaim(calls, false), 1)
                .thenApply(points -> new AsyncSnapshot(
                        calls,
                        record.addAllPoints(points).build(),
                        timeout,
                        isBrief ? AsyncSnapshot.Kind.BRIEF : AsyncSnapshot.Kind.ORDINARY));
    }

    private CompletableFuture<List<Point>> attempt(List<TokenRange> shards, KeyClaim claim, int number) {
        long startNanos = calls.nanos();
        isBrief = false;
        return Calls.joined(shards.stream()
                        .map(shard -> calls.onShardsOf(shard, timeout, this::revisionOf))
                        .toList())
                .thenCompose(points -> Calls.joined(
                                points.stream().map(this::confirm).toList())
                        .thenApply(answers -> answers.contains(false) ? List.<Point>of() : points))
                .whenComplete((points, failure) -> claim.release())
                .thenCompose(points -> {
                    if (isBrief && calls.nanos() - startNanos > TimeUnit.MILLISECONDS.toNanos(LEFT_MILLIS_MIN / 2)) {
                        // On shards this slow, the history could end before the first pin arrives.
                        mayBeBrief = false;
                        return attempt(shards, new KeyClaim(calls, false), number);
                    }
                    return points.isEmpty() ? retry(shards, number) : Calls.done(points);
                });
    }

    private CompletableFuture<List<Point>> retry(List<TokenRange> shards, int attempts) {
        if (shards.size() > Limits.MAX_TXN_SHARDS) {
            throw RingKvException.builder(ErrorCode.OPERATION_UNSUPPORTED)
                    .sentence("The keys of the snapshot are changing and lie on " + shards.size()
                            + " shards; it can hold back the writers of at most " + Limits.MAX_TXN_SHARDS)
                    .advice("Use prefixes with a hash tag, or as an admin ringkv scan --snapshot")
                    .build();
        }
        Duration left = Duration.ofNanos(deadlineNanos - calls.nanos());
        if (left.toMillis() < 1) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("The keys changed during all " + attempts + " attempts to open the snapshot within "
                            + timeout.toMillis() + " ms")
                    .advice("Use a longer timeout")
                    .build();
        }
        KeyClaim claim = new KeyClaim(calls, false);
        return claim.acquire(
                        Map.of(),
                        filters.stream().map(KeyFilter::span).toList(),
                        (attempts + 1) * KeyClaim.HOLD_MILLIS,
                        left)
                .thenCompose(granted -> granted ? Calls.done(true) : calls.pause(WatchedRange.RETRY_MILLIS))
                .thenCompose(ready -> attempt(shards, claim, attempts + 1));
    }

    private CompletableFuture<Point> revisionOf(TokenRange tokens) {
        Point.Builder point = Point.newBuilder().setTokens(ShardMapMessages.toMessage(tokens));
        return changes(tokens, KeyFilter.toOperation(filters).setFromNow(true)).thenCompose(reply -> {
            ChangesResult history = Replies.body(reply, ChangesResult.parser());
            isBrief |= mayBeBrief && !history.getRetaining();
            if (history.getRetaining() || (mayBeBrief && history.getRetainedMillis() >= LEFT_MILLIS_MIN)) {
                return Calls.done(point.setRevision(reply.getRevision()).build());
            }
            RetainOp.Builder retain = RetainOp.newBuilder();
            return RangeOperations.retain(
                    calls, tokens, mayBeBrief ? retain.setForMillis(BRIEF_MILLIS) : retain, timeout);
        });
    }

    /** After a split, both halves confirm the same revision. */
    private CompletableFuture<List<Boolean>> confirm(Point point) {
        return calls.onShardsOf(
                ShardMapMessages.fromMessage(point.getTokens()),
                timeout,
                tokens -> isUnchanged(tokens, point.getRevision(), 0));
    }

    private CompletableFuture<Boolean> isUnchanged(TokenRange tokens, long after, long through) {
        return changes(
                        tokens,
                        KeyFilter.toOperation(filters)
                                .setConfirm(true)
                                .setAfterRevision(after)
                                .setThroughRevision(through))
                .thenCompose(reply -> {
                    if (WatchedRange.isGone(reply)) {
                        return Calls.done(false);
                    }
                    ChangesResult page = Replies.body(reply, ChangesResult.parser());
                    return page.getMore()
                            ? isUnchanged(tokens, reply.getRevision(), page.getThroughRevision())
                            : Calls.done(!page.getChanged());
                });
    }

    private CompletableFuture<Reply> changes(TokenRange tokens, ChangesOp.Builder operation) {
        return calls.call(
                OperationType.OPERATION_TYPE_CHANGES,
                operation.setRange(ShardMapMessages.toMessage(tokens)).build(),
                Target.key(tokens.endInclusive()),
                timeout);
    }
}
