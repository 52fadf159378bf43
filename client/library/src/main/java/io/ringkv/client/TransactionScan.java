package io.ringkv.client;

import io.ringkv.client.operation.OperationRequest;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.Span;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One scan of a transaction: reads the stored keys, lays the transaction's own writes over them, and says what the
 * commit must check.
 *
 * <p>Invariant: the result depends only on the own writes and on the stored keys of the covered span. If each of those
 * is unchanged at the commit and the span has as many keys, there is no other, so the scan would return the same.
 */
final class TransactionScan {
    /**
     * @param requested the bounds of the scan
     * @param span the part of it that the result depends on
     * @param keys the tokens of the stored keys in that part
     */
    record Covered(Span requested, Span span, List<Token> keys) {
        long boundBytes() {
            return (long) span.start().size() + span.end().size();
        }
    }

    /**
     * @param stored also has the keys that an own write hides
     * @param replies how many replies of shards it took
     */
    record Result(List<KeyValue> entries, List<KeyValue> stored, Covered covered, int replies) {}

    private final ScanRequest request;
    private final Map<Bytes, Optional<KeyValue>> own;
    private final long valueBytesMax;
    private final List<KeyValue> stored = new ArrayList<>();
    private long keyBytes;
    private final AtomicLong valueBytes;
    private int replies;

    /**
     * @param own the transaction's writes within the bounds; empty for a deletion
     * @param valueBytes counts what all scans of the transaction have fetched
     */
    TransactionScan(
            ScanRequest request, Map<Bytes, Optional<KeyValue>> own, AtomicLong valueBytes, long valueBytesMax) {
        this.valueBytes = valueBytes;
        this.request = request;
        this.own = own;
        this.valueBytesMax = valueBytesMax;
    }

    CompletableFuture<Result> run(Calls calls, long claim, Duration timeout) {
        long tooMany = Limits.MAX_TXN_OPERATIONS + 1L;
        long hidden = own.values().stream().filter(Optional::isEmpty).count();
        ScanRequest read = request.withLimit(
                        request.limit() == 0 ? tooMany : Math.min(tooMany, request.limit()) + hidden)
                .withPageEntries(Limits.MAX_SCAN_PAGE_ENTRIES)
                .withConsistency(Consistency.LINEARIZABLE)
                .withTimeout(timeout);
        MergingScan.Pages pages = MergingScan.current(calls, read, Math.max(claim, OperationRequest.UNCLAIMED));
        return calls.withMap(timeout, map -> {
                    check(map);
                    return RangeOperations.sumPages(
                            new MergingScan(calls.core(), read, (shard, page) -> {
                                replies++;
                                return pages.read(shard, page);
                            }),
                            this::add);
                })
                .thenApply(count -> result());
    }

    private void check(ShardMap map) {
        int shards = request.span().shardsIn(map).size();
        if (shards > Limits.MAX_TXN_SHARDS) {
            throw RingKvException.builder(ErrorCode.TXN_TOO_LARGE)
                    .sentence("A range without a hash tag involves all " + shards
                            + " shards; the limit of a transaction is " + Limits.MAX_TXN_SHARDS)
                    .advice("Put a hash tag into the prefix, as in {customer7}/order/")
                    .build();
        }
    }

    private CompletableFuture<Long> add(List<KeyValue> page) {
        stored.addAll(page);
        for (KeyValue entry : page) {
            keyBytes += entry.key().size();
            valueBytes.addAndGet(entry.value().size());
        }
        checkSize(stored.size(), Limits.MAX_TXN_OPERATIONS, "keys");
        checkSize(keyBytes, Limits.MAX_TXN_BYTES, "bytes of keys");
        checkSize(valueBytes.get(), valueBytesMax, "bytes of values");
        return Calls.done((long) page.size());
    }

    private static void checkSize(long size, long limit, String unit) {
        if (size > limit) {
            throw RingKvException.builder(ErrorCode.TXN_TOO_LARGE)
                    .sentence("Scanning has found more than " + limit + " " + unit
                            + ", which is too much for one transaction")
                    .advice("Give the scan a limit, read through a snapshot, or delete the range without a transaction")
                    .build();
        }
    }

    private Result result() {
        Map<Bytes, Optional<KeyValue>> merged = new TreeMap<>(request.order());
        stored.forEach(entry -> merged.put(entry.key(), Optional.of(entry)));
        merged.putAll(own);
        long limit = request.limit() == 0 ? Long.MAX_VALUE : request.limit();
        List<KeyValue> entries =
                merged.values().stream().flatMap(Optional::stream).limit(limit).toList();
        // So taking the head of a queue does not conflict with appending to it.
        Span span = entries.size() < limit
                ? request.span()
                : request.span()
                        .through(Operations.view(entries.get(entries.size() - 1).key()), request.reverse());
        stored.removeIf(entry -> !span.contains(Operations.view(entry.key())));
        return new Result(
                entries,
                stored,
                new Covered(
                        request.span(),
                        span,
                        stored.stream()
                                .map(entry -> Operations.token(entry.key()))
                                .toList()),
                replies);
    }
}
