package io.ringkv.client.backup;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads token ranges, each at its revision, and merges them in key order. The next page of each range is fetched while
 * the current one is consumed. If a shard has split, both halves continue at the same revision. Not thread-safe.
 */
public final class RangeScan implements Iterator<Entry> {
    /** The page size of all ranges together, unless their pages would be smaller than the minimum. */
    private static final int TOTAL_PAGE_BYTES = 16 << 20;

    private static final int MIN_PAGE_BYTES = 4 << 10;
    private static final int MAX_PAGE_BYTES = 1 << 20;

    private final Shards shards;
    private final OperationType type;
    private final ScanOp bounds;
    private final Duration timeout;
    private final @Nullable Runnable onLater;
    private final Deque<Cursor> waiting = new ArrayDeque<>();
    private final PriorityQueue<Cursor> ready;

    public RangeScan(Shards shards, OperationType type, List<Shards.Point> points, ScanOp bounds, Duration timeout) {
        this(shards, type, points, bounds, timeout, null);
    }

    /**
     * @param onLater if it is given, each page is read at its shard's present revision, and this runs if that is a
     *     later one
     */
    RangeScan(
            Shards shards,
            OperationType type,
            List<Shards.Point> points,
            ScanOp bounds,
            Duration timeout,
            @Nullable Runnable onLater) {
        this.onLater = onLater;
        this.shards = shards;
        this.type = type;
        Comparator<Cursor> ascending = Comparator.comparing(
                cursor -> cursor.entries.getFirst().getKey(), ByteString.unsignedLexicographicalComparator());
        this.ready = new PriorityQueue<>(bounds.getReverse() ? ascending.reversed() : ascending);
        int pageBytes = Math.max(MIN_PAGE_BYTES, TOTAL_PAGE_BYTES / points.size());
        this.bounds = bounds.toBuilder()
                .setByteLimit(Math.min(pageBytes, MAX_PAGE_BYTES))
                .build();
        this.timeout = timeout;
        for (Shards.Point point : points) {
            waiting.add(new Cursor(
                    point.shard(),
                    point.range(),
                    point.revision(),
                    bounds.getReverse() ? bounds.getEnd() : bounds.getStart()));
        }
    }

    @Override
    public boolean hasNext() {
        while (!waiting.isEmpty()) {
            Cursor cursor = waiting.removeFirst();
            try {
                cursor.receive();
                enqueue(cursor);
            } catch (RingKvException e) {
                if (!isSplit(e)) {
                    throw e;
                }
                waiting.addAll(Waits.retrying(timeout, RangeScan::isSplit, () -> divide(cursor, e)));
            }
        }
        return !ready.isEmpty();
    }

    @Override
    public Entry next() {
        if (!hasNext()) {
            throw new NoSuchElementException("the scan has ended");
        }
        Cursor cursor = ready.remove();
        Entry entry = cursor.entries.removeFirst();
        enqueue(cursor);
        return entry;
    }

    private void enqueue(Cursor cursor) {
        if (!cursor.entries.isEmpty()) {
            ready.add(cursor);
        } else if (cursor.page != null) {
            waiting.add(cursor);
        }
    }

    private static boolean isSplit(RingKvException failure) {
        return failure.code() == ErrorCode.RANGE_CHANGED;
    }

    private List<Cursor> divide(Cursor whole, RingKvException refusal) {
        ShardMap map = shards.map();
        if (!map.isComplete()
                || map.shards().stream().anyMatch(shard -> shard.range().contains(whole.range))) {
            throw refusal; // The manager has not published the split yet.
        }
        return map.shards().stream()
                .filter(shard -> whole.range.contains(shard.range()))
                .map(shard -> new Cursor(shard.id(), shard.range(), whole.revision, whole.start))
                .toList();
    }

    private final class Cursor {
        private final ShardId shard;
        private final TokenRange range;
        private final long revision;
        private final Deque<Entry> entries = new ArrayDeque<>();

        /** Where {@link #page} starts. */
        private ByteString start;

        private @Nullable CompletableFuture<Reply> page;

        Cursor(ShardId shard, TokenRange range, long revision, ByteString start) {
            this.shard = shard;
            this.range = range;
            this.revision = revision;
            this.start = start;
            this.page = request();
        }

        private CompletableFuture<Reply> request() {
            ScanAtOp body = ScanAtOp.newBuilder()
                    .setScan(
                            bounds.getReverse()
                                    ? bounds.toBuilder().setEnd(start)
                                    : bounds.toBuilder().setStart(start))
                    .setRange(ShardMapMessages.toMessage(range))
                    .setRevision(revision)
                    .setOrLater(onLater != null)
                    .build();
            return shards.call(shard, type, body, timeout);
        }

        void receive() {
            if (page == null) {
                return;
            }
            Reply reply = Waits.result(page);
            if (onLater != null && reply.getRevision() != revision) {
                onLater.run();
            }
            CodedInputStream in = reply.getBody().newCodedInput();
            in.enableAliasing(true);
            ScanResult result;
            try {
                result = ScanResult.parseFrom(in);
            } catch (IOException e) {
                throw new RingKvException(ErrorCode.MALFORMED_FRAME, "Shard " + shard + " sent an invalid page", e);
            }
            entries.addAll(result.getEntriesList());
            start = result.getNextStart();
            page = result.getMore() ? request() : null;
        }
    }
}
