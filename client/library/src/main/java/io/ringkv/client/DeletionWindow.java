package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SnapshotRecord;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * All deletions with a prefix between two revisions of each shard. It serves an undo by prefix, and
 * {@link Deletion#begin}. Its id has the form of a snapshot's id. The methods block.
 */
final class DeletionWindow {
    /** All deletions of a user share one pin, so that a series of them leaves the others to snapshots. */
    private static final long SHARED_READER = 1L << Integer.SIZE;

    private final Calls calls;
    private final SnapshotRecord record;
    private final Duration timeout;

    DeletionWindow(Calls calls, SnapshotRecord record, Duration timeout) {
        this.calls = calls;
        this.record = record;
        this.timeout = timeout;
    }

    Calls calls() {
        return calls;
    }

    Duration timeout() {
        return timeout;
    }

    /** A shard's present revision, and the extent of its history. */
    private record Position(TokenRange tokens, long revision, ChangesResult history) {}

    /** A window without any shard. */
    static DeletionWindow empty(Calls calls, Bytes prefix, Duration timeout) {
        ShardMap map = Deletion.await(calls.withMap(timeout, Calls::done));
        return new DeletionWindow(
                calls,
                SnapshotRecord.newBuilder()
                        .setClusterId(IdMessages.toBytes(map.cluster()))
                        .addPrefixes(Operations.view(prefix))
                        .setReader(SHARED_READER)
                        .build(),
                timeout);
    }

    /** Makes the shards keep deletions, and returns the window from now on. */
    DeletionWindow fromNow() {
        return with(Deletion.await(calls.onShardsOf(
                span().tokens(),
                timeout,
                tokens -> RangeOperations.retain(
                        calls, tokens, RetainOp.newBuilder().setDeletions(true), timeout))));
    }

    /** Returns the window of all that the shards have in their history. */
    DeletionWindow retained() {
        return with(positions(span().tokens()).stream()
                .flatMap(shard -> pinOldest(shard, shard.history.getFloor()))
                .toList());
    }

    /**
     * The floor of a busy shard rises all the time, so each further attempt starts ahead of it by as much as it has
     * risen.
     */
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

    /** Returns the window without what is deleted from now on. */
    DeletionWindow bounded() {
        return with(record.getPointsList().stream()
                .flatMap(point -> point.getThroughRevision() != 0
                        ? Stream.of(point)
                        : positions(AsyncSnapshot.tokensOf(point)).stream()
                                .filter(shard -> shard.revision > point.getRevision())
                                .map(shard -> point(shard, point.getRevision())))
                .toList());
    }

    /** Whether it has this revision of a shard with these tokens, or begins before it. */
    boolean reachesBackTo(TokenRange tokens, long revision) {
        return record.getPointsList().stream()
                .anyMatch(point -> AsyncSnapshot.tokensOf(point).intersects(tokens) && point.getRevision() < revision);
    }

    String id() {
        return snapshotOf(record).id();
    }

    Duration retention() {
        return Duration.ofMillis(positions(span().tokens()).stream()
                .mapToLong(shard -> shard.history.getKeepMillis())
                .min()
                .orElseThrow());
    }

    /** Passes all its deletions to an undo. */
    void undo(Undeletion run) {
        DeletionWindow bounded = bounded();
        bounded.whilePinned(record.getPrefixes(0).hashCode(), run, AsyncSnapshot::renew, () -> {
            for (Point point : bounded.record.getPointsList()) {
                run.restore(AsyncSnapshot.tokensOf(point), changes(), point.getRevision(), point.getThroughRevision());
            }
        });
    }

    /**
     * Keeps the window in the history while an undo runs, which may take longer than the history would last. The pin
     * stands before the first write, and stays after a failure.
     *
     * @param deletions identifies them. A repetition of the undo, or a dry run of it, so finds the pin of a failed one
     */
    void whilePinned(
            long deletions,
            Undeletion run,
            Function<AsyncSnapshot, CompletableFuture<Boolean>> pinning,
            Runnable work) {
        int undo = Long.hashCode(31 * deletions + run.ageMaxMillis());
        AsyncSnapshot pin = new AsyncSnapshot(
                calls,
                record.toBuilder()
                        .setReader((long) (undo | Integer.MIN_VALUE) << Integer.SIZE)
                        .build(),
                timeout,
                run.isDryRun() ? AsyncSnapshot.Kind.UNDO : AsyncSnapshot.Kind.WRITING_UNDO);
        // Until the shards have answered, an earlier run may need the pin.
        boolean isContinued = true;
        boolean isFinished = false;
        try {
            boolean isPinned = Deletion.await(pinning.apply(pin));
            isContinued = pin.unfinishedMillis().isPresent();
            run.continueFrom(pin.unfinishedMillis().orElse(0));
            requirePin(isPinned);
            pin.keepPinned();
            work.run();
            isFinished = !run.isDryRun();
        } finally {
            if (isFinished || !(isContinued || run.hasWritten())) {
                pin.close();
            } else {
                var unused = pin.detach();
            }
        }
    }

    private static void requirePin(boolean isPinned) {
        if (!isPinned) {
            throw RingKvException.builder(ErrorCode.SAFETY_REFUSED)
                    .sentence("Nothing was restored, because a shard has too many pins to keep the deleted values"
                            + " during the undo")
                    .advice(
                            "Close some snapshots, and repeat the command. A pin that is not renewed lapses after a minute")
                    .build();
        }
    }

    private AsyncSnapshot snapshotOf(SnapshotRecord pinned) {
        return new AsyncSnapshot(calls, pinned, timeout, AsyncSnapshot.Kind.UNDO);
    }

    DeletionWindow with(List<Point> points) {
        return new DeletionWindow(
                calls, record.toBuilder().clearPoints().addAllPoints(points).build(), timeout);
    }

    DeletionWindow pinned() {
        Deletion.await(snapshotOf(record).renew());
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
        return Deletion.await(calls.onShardsOf(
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

    Span span() {
        return Span.ofPrefix(record.getPrefixes(0));
    }
}
