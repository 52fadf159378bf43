package io.ringkv.client;

import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.CountResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Counts and deletes the keys of a range: on the shards, or with a scan. */
final class RangeOperations {
    /** @param rest what is left to do on the same tokens; null if nothing is */
    record Step(long keys, @Nullable Span rest) {}

    private RangeOperations() {}

    /** @param revisions the revision at which to count some tokens; empty for the present state */
    static CompletableFuture<Long> count(
            Calls calls, ScanRequest request, Function<TokenRange, OptionalLong> revisions) {
        Span all = request.span();
        long limit = request.limit() == 0 ? Long.MAX_VALUE : request.limit();
        Set<TokenRange> withManyChanges = ConcurrentHashMap.newKeySet();
        return sum(calls, all, all.tokens(), request.timeout(), (span, tokens) -> {
                    CountOp.Builder count = CountOp.newBuilder()
                            .setSpan(span.toMessage(tokens))
                            .setManyChanges(withManyChanges.contains(tokens));
                    revisions.apply(tokens).ifPresent(count::setRevision);
                    return calls.call(ShardCalls.request(
                                    OperationType.OPERATION_TYPE_COUNT,
                                    count.build(),
                                    Target.key(tokens.endInclusive()),
                                    Operations.toMessage(request.consistency()),
                                    request.timeout()))
                            .thenApply(reply -> Replies.body(reply, CountResult.parser()))
                            .thenApply(page -> {
                                if (page.getManyChanges()) {
                                    withManyChanges.add(tokens);
                                }
                                boolean isLast = page.getNextStart().isEmpty() || page.getKeys() >= limit;
                                return new Step(page.getKeys(), isLast ? null : span.rest(page.getNextStart(), false));
                            });
                })
                .thenApply(keys -> Math.min(keys, limit));
    }

    /** Sends a RETAIN, and completes with the shard's revision. */
    static CompletableFuture<Point> retain(Calls calls, TokenRange tokens, RetainOp.Builder retain, Duration timeout) {
        Point.Builder point = Point.newBuilder().setTokens(ShardMapMessages.toMessage(tokens));
        return calls.succeed(
                OperationType.OPERATION_TYPE_RETAIN,
                retain.setRange(point.getTokens()).build(),
                tokens.endInclusive(),
                timeout,
                (reply, shard) -> point.setRevision(reply.getRevision()).build());
    }

    /** Takes steps on all shards in parallel. After a split, both halves continue where their parent stopped. */
    static CompletableFuture<Long> sum(
            Calls calls,
            Span span,
            TokenRange tokens,
            Duration timeout,
            BiFunction<Span, TokenRange, CompletableFuture<Step>> steps) {
        if (span.isEmpty()) {
            return Calls.done(0L);
        }
        return calls.onShardsOf(
                        tokens,
                        timeout,
                        part -> steps.apply(span, part)
                                .thenCompose(step -> step.rest == null
                                        ? Calls.done(step.keys)
                                        : sum(calls, step.rest, part, timeout, steps)
                                                .thenApply(rest -> step.keys + rest)))
                .thenApply(parts -> parts.stream().mapToLong(Long::longValue).sum());
    }

    static CompletableFuture<Long> countByScan(RingKvClient client, ScanRequest request) {
        return sumPages(client.scan(request.withKeysOnly(true)), page -> Calls.done((long) page.size()));
    }

    static CompletableFuture<Long> deleteByScan(RingKvClient client, ScanRequest request) {
        WriteOptions options = WriteOptions.defaults().withTimeout(request.timeout());
        return deleteByScan(client, request, key -> client.delete(key, options));
    }

    static CompletableFuture<Long> deleteByScan(
            RingKvClient client, ScanRequest request, Function<Bytes, CompletableFuture<DeleteResult>> delete) {
        return sumPages(
                client.scan(request.withKeysOnly(true).withConsistency(Consistency.LINEARIZABLE)),
                page -> Calls.all(page.stream()
                                .map(entry -> delete.apply(entry.key()))
                                .toList())
                        .thenApply(deletes ->
                                deletes.stream().filter(DeleteResult::existed).count()));
    }

    /** Visits one page after the other, adds up the results, and closes the cursor. */
    static CompletableFuture<Long> sumPages(
            ScanCursor cursor, Function<List<KeyValue>, CompletableFuture<Long>> visitor) {
        CompletableFuture<Long> result = new ClientFuture<>();
        visitPage(cursor, visitor, 0, result);
        return result.whenComplete((count, failure) -> cursor.close());
    }

    private static void visitPage(
            ScanCursor cursor,
            Function<List<KeyValue>, CompletableFuture<Long>> visitor,
            long before,
            CompletableFuture<Long> result) {
        var unused = cursor.nextPage()
                .thenCompose(page -> visitor.apply(page.entries()).thenAccept(count -> {
                    if (page.more()) {
                        visitPage(cursor, visitor, before + count, result);
                    } else {
                        result.complete(before + count);
                    }
                }))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(Futures.cause(failure));
                    }
                });
    }
}
