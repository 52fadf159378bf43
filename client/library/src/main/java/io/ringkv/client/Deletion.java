package io.ringkv.client;

import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.SnapshotRecord;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The keys of a prefix that were deleted between two revisions of each shard. They can be brought back as long as the shards have that
 * history. Needs feature level 5. The methods block. Thread-safe.
 */
public final class Deletion {
    /** What {@link #undo} has done with a deleted key. */
    public enum Outcome {
        /** It has its value and expiry again, under a new revision. */
        RESTORED,
        /** It was written after the deletion, perhaps by an earlier undo, and stays as it is. */
        CHANGED,
        /** Its TTL has passed, or its lease has ended. */
        EXPIRED,
        /** The user may not attach it to its lease. */
        DENIED
    }

    /** At least what history stores for a deleted key, beside its value and two copies of the key. */
    private static final int RECORD_BYTES = 80;

    /** All deletions of a user share one pin, so that a series of them leaves the others to snapshots. */
    private static final long SHARED_READER = 1L << Integer.SIZE;

    /** A shard's present revision, and the extent of its history. */
    private record Position(TokenRange tokens, long revision, ChangesResult history) {}

    private final Calls calls;
    private final SnapshotRecord record;
    private final Duration timeout;

    private Deletion(Calls calls, SnapshotRecord record, Duration timeout) {
        this.calls = calls;
        this.record = record;
        this.timeout = timeout;
    }

    /** Whether the history of each shard has room for its keys of a range. Reads the keys until the answer is known. */
    public static boolean fitsHistory(RingKvClient client, ScanRequest keys) {
        ShardMap map = client.blocking().shardMap();
        Map<ShardId, Long> sizes = new HashMap<>();
        try (Scan scan = client.blocking().scan(keys.withKeysOnly(false))) {
            for (KeyValue entry : scan) {
                ShardId shard = Objects.requireNonNull(map.shardFor(Operations.token(entry.key())))
                        .id();
                if (sizes.merge(shard, 2L * entry.key().size() + entry.value().size() + RECORD_BYTES, Long::sum)
                        > Limits.MAX_HISTORY_BYTES) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Makes the shards keep deletions, and returns what is deleted from now on. The timeout is that of each request. */
    public static Deletion begin(RingKvClient client, Bytes prefix, Duration timeout) {
        Deletion none = empty(client, prefix, timeout);
        return none.with(await(none.calls.onShardsOf(
                none.span().tokens(), timeout, tokens -> RangeOperations.retain(none.calls, tokens, true, timeout))));
    }

    /** Returns all deletions with a prefix that the shards have in their history, including those of single keys. */
    public static Deletion retained(RingKvClient client, Bytes prefix, Duration timeout) {
        Deletion none = empty(client, prefix, timeout);
        return none.with(none.positions(none.span().tokens()).stream()
                .flatMap(shard -> none.pinOldest(shard, shard.history.getFloor()))
                .toList());
    }

    /** Returns the deletion with this {@link #id}, or throws CURSOR_INVALID. */
    public static Deletion of(RingKvClient client, String id, Duration timeout) {
        Calls calls = (Calls) ShardCalls.of(client);
        SnapshotRecord record = await(AsyncSnapshot.join(calls, id, timeout)).record();
        if (record.getPrefixesCount() != 1) {
            throw new RingKvException(ErrorCode.CURSOR_INVALID, "The id is not that of a deletion");
        }
        return new Deletion(calls, record, timeout);
    }

    private static Deletion empty(RingKvClient client, Bytes prefix, Duration timeout) {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        Calls calls = (Calls) ShardCalls.of(client);
        ShardMap map = await(calls.withMap(timeout, Calls::done));
        if (map.activeLevel() < FeatureLevel.RANGES) {
            throw Calls.needsRanges("Undoing a deletion", map);
        }
        return new Deletion(
                calls,
                SnapshotRecord.newBuilder()
                        .setClusterId(IdMessages.toBytes(map.cluster()))
                        .addPrefixes(Operations.view(prefix))
                        .setReader(SHARED_READER)
                        .build(),
                timeout);
    }

    /** The floor of a busy shard rises all the time, so each further attempt starts ahead of it by as much as it has risen. */
    private Stream<Point> pinOldest(Position shard, long firstFloor) {
        long after = 2 * shard.history.getFloor() - firstFloor;
        if (after >= shard.revision) {
            return Stream.empty();
        }
        try {
            return with(List.of(point(shard, after))).pinned().record.getPointsList().stream();
        } catch (RingKvException e) {
            if (e.code() != ErrorCode.HISTORY_GONE) {
                throw e;
            }
            return positions(shard.tokens).stream().flatMap(now -> pinOldest(now, firstFloor));
        }
    }

    /**
     * Returns this deletion without what is deleted from now on, and pins it for a minute against heavy writes.
     *
     * @throws RingKvException HISTORY_GONE if a shard has already dropped a part of it
     */
    public Deletion end() {
        return with(boundedPoints()).pinned();
    }

    private List<Point> boundedPoints() {
        return record.getPointsList().stream()
                .flatMap(point -> point.getThroughRevision() != 0
                        ? Stream.of(point)
                        : positions(AsyncSnapshot.tokensOf(point)).stream()
                                .filter(shard -> shard.revision > point.getRevision())
                                .map(shard -> point(shard, point.getRevision())))
                .toList();
    }

    /** A text for {@link #of}, which is safe in a shell. It grants no rights. */
    public String id() {
        return new AsyncSnapshot(calls, record, timeout).id();
    }

    /** How long the shards keep a deletion that is made now, unless other writes fill their history first. */
    public Duration retention() {
        return Duration.ofMillis(positions(span().tokens()).stream()
                .mapToLong(shard -> shard.history.getKeepMillis())
                .min()
                .orElseThrow());
    }

    /**
     * Brings back the deleted keys, one by one. It never overwrites a key, and is safe to repeat after any failure.
     *
     * @param ageMax ignores keys that were deleted longer ago
     * @param dryRun whether to report the outcomes without writing; leases are then not checked
     * @param outcomes is told of each deleted key, on the calling thread
     * @throws RingKvException HISTORY_GONE if a shard has dropped a part of the deletion
     */
    public void undo(Duration ageMax, boolean dryRun, BiConsumer<Bytes, Outcome> outcomes) {
        long reader = await(calls.withMap(timeout, map -> Calls.done(AsyncSnapshot.newReader(calls))));
        Undeletion run = new Undeletion(calls, timeout, ageMax, dryRun, outcomes);
        SnapshotRecord bounded =
                with(boundedPoints()).record.toBuilder().setReader(reader).build();
        // Without a pin, the restored keys could push the others out of the history.
        try (AsyncSnapshot pin = new AsyncSnapshot(calls, bounded, timeout)) {
            await(pin.renew());
            pin.keepPinned();
            for (Point point : bounded.getPointsList()) {
                run.restore(
                        AsyncSnapshot.tokensOf(point),
                        changes().setAfterRevision(point.getRevision()).setThroughRevision(point.getThroughRevision()));
            }
        }
    }

    private Deletion with(List<Point> points) {
        return new Deletion(
                calls, record.toBuilder().clearPoints().addAllPoints(points).build(), timeout);
    }

    private Deletion pinned() {
        await(new AsyncSnapshot(calls, record, timeout).renew());
        return this;
    }

    private static Point point(Position shard, long after) {
        return Point.newBuilder()
                .setTokens(ShardMapMessages.toMessage(shard.tokens))
                .setRevision(after)
                .setThroughRevision(shard.revision)
                .build();
    }

    /** Waits for prepared transactions, so the revisions include every part of an acknowledged atomic deletion. */
    private List<Position> positions(TokenRange tokens) {
        return await(calls.onShardsOf(
                tokens,
                timeout,
                part -> calls.succeed(
                        OperationType.OPERATION_TYPE_CHANGES,
                        changes()
                                .setFromNow(true)
                                .setRange(ShardMapMessages.toMessage(part))
                                .build(),
                        part.endInclusive(),
                        timeout,
                        (reply, shard) ->
                                new Position(part, reply.getRevision(), ChangesResult.parseFrom(reply.getBody())))));
    }

    private ChangesOp.Builder changes() {
        return ChangesOp.newBuilder()
                .setKey(record.getPrefixes(0))
                .setPrefix(true)
                .setDeletions(true);
    }

    private Span span() {
        return Span.ofPrefix(record.getPrefixes(0));
    }

    private static <T> T await(CompletableFuture<T> call) {
        return BlockingRingKvClient.await(call, ErrorCode.UNAVAILABLE);
    }
}
