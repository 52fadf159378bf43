package io.ringkv.client;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.InvalidProtocolBufferException;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.common.Sha256;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.SpanUnion;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.SnapshotRecord;
import io.ringkv.rpc.SnapshotRecord.Point;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * The keys of some prefixes, on all shards, as they were at one instant while the snapshot was being opened. It holds
 * no lock and never conflicts. A read fails with HISTORY_GONE rather than show another state, and throws
 * INVALID_ARGUMENT if it leaves the prefixes.
 *
 * <p>Until it is closed, the client asks the shards to keep the values that have been replaced since. Thread-safe.
 */
public final class AsyncSnapshot implements AutoCloseable {
    private static final String ID_PREFIX = "rkv1_";

    /** Ordinary history serves a shorter snapshot, which therefore writes to no log. */
    private static final long UNPINNED_MILLIS = 500;

    /** A pin lasts a minute. */
    private static final long RENEWAL_MILLIS = 20_000;

    enum Kind {
        ORDINARY,
        /** A shard keeps its history only for a few seconds, unless it is pinned. */
        BRIEF,
        UNDO,
        /**
         * An undo's own writes can push the deletions that it has not read yet out of the history. Its pin therefore
         * outlasts an interruption, so that the undo can be repeated.
         */
        WRITING_UNDO;

        private static final int UNFINISHED_MILLIS = 60 * 60_000;

        /** Begins a pin. */
        RetainOp.Builder pin() {
            RetainOp.Builder pin = RetainOp.newBuilder().setUndo(this == UNDO || this == WRITING_UNDO);
            return this == WRITING_UNDO ? pin.setForMillis(UNFINISHED_MILLIS) : pin;
        }
    }

    private final Calls calls;
    private final Kind kind;
    private final SnapshotRecord record;
    private final Duration timeout;
    private final AtomicLong largestPinNumber = new AtomicLong();
    private volatile boolean mayBePinned;
    private volatile boolean detached;
    private volatile boolean closed;

    AsyncSnapshot(Calls calls, SnapshotRecord record, Duration timeout, Kind kind) {
        this.kind = kind;
        this.calls = calls;
        this.record = record;
        this.timeout = timeout;
    }

    static CompletableFuture<AsyncSnapshot> join(Calls calls, String id, Duration timeout) {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        return calls.withMap(timeout, map -> {
            AsyncSnapshot snapshot;
            try {
                snapshot = new AsyncSnapshot(
                        calls,
                        SnapshotRecord.parseFrom(
                                Base64.getUrlDecoder().decode(id.replaceFirst("^" + ID_PREFIX + ".{8}", ""))),
                        timeout,
                        Kind.ORDINARY);
            } catch (IllegalArgumentException | InvalidProtocolBufferException e) {
                throw invalidId("is malformed");
            }
            if (!snapshot.id().equals(id) || snapshot.record.getReader() == 0) {
                throw invalidId("is malformed");
            }
            if (!snapshot.record.getClusterId().equals(IdMessages.toBytes(map.cluster()))) {
                throw invalidId("belongs to another cluster");
            }
            List<TokenRange> ranges = snapshot.record.getPointsList().stream()
                    .map(AsyncSnapshot::tokensOf)
                    .toList();
            if (ranges.stream()
                            .map(TokenRange::size)
                            .reduce(BigInteger.ZERO, BigInteger::add)
                            .compareTo(TokenRange.fullCircle().size())
                    > 0) {
                throw invalidId("names a shard twice");
            }
            snapshot.mayBePinned = true;
            return Calls.done(snapshot);
        });
    }

    /** A random id for pins. Call it on the event loop. */
    static long newReader(Calls calls) {
        return calls.core().random().nextLong(1, 1L << Integer.SIZE) << Integer.SIZE;
    }

    SnapshotRecord record() {
        return record;
    }

    private static RingKvException invalidId(String problem) {
        return RingKvException.builder(ErrorCode.CURSOR_INVALID)
                .sentence("The id of the snapshot " + problem)
                .advice("Open a new snapshot")
                .build();
    }

    /** A text for {@link RingKvClient#joinSnapshot}, which is safe in URLs. It grants no rights. */
    public String id() {
        byte[] bytes = record.toByteArray();
        return ID_PREFIX
                + HexFormat.of().formatHex(Sha256.of(bytes), 0, Integer.BYTES)
                + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Returns a blocking view. Closing either closes both. */
    public Snapshot blocking() {
        return new Snapshot(this);
    }

    /** Reads a value. Empty if the key did not exist. */
    public CompletableFuture<Optional<Bytes>> get(Bytes key) {
        return getEntry(key).thenApply(entry -> entry.map(KeyValue::value));
    }

    /** See {@link #get(Bytes)}. */
    public CompletableFuture<Optional<Bytes>> get(String key) {
        return get(Bytes.ofText(key));
    }

    /** Reads a key with its revisions. */
    public CompletableFuture<Optional<KeyValue>> getEntry(Bytes key) {
        LimitChecks.checkKeyLength(key.size());
        return scan(ScanRequest.range(key, key.successor()).withTimeout(timeout))
                .nextPage()
                .thenApply(page -> page.entries().stream().findFirst());
    }

    /** Starts a scan within the prefixes. The consistency of the request is not used. */
    public ScanCursor scan(ScanRequest request) {
        Span span = spanOf(request);
        return new MergingScan(
                calls.core(),
                request,
                (shard, page) -> Calls.done(span.tokensOn(shard))
                        .thenCompose(tokens -> span.isEmpty()
                                ? Calls.done(Reply.getDefaultInstance())
                                : calls.call(
                                        OperationType.OPERATION_TYPE_SCAN_AT,
                                        ScanAtOp.newBuilder()
                                                .setScan(page)
                                                .setRange(ShardMapMessages.toMessage(tokens))
                                                .setRevision(revisionOf(tokens))
                                                .build(),
                                        Target.key(tokens.endInclusive()),
                                        request.timeout()))
                        // A result that is known at once must not reenter the scan.
                        .whenCompleteAsync((reply, failure) -> {}, calls.core().loop()::later));
    }

    /** Counts the keys that {@link #scan} would return. */
    public CompletableFuture<Long> count(ScanRequest request) {
        spanOf(request);
        return RangeOperations.count(
                calls,
                request.withConsistency(Consistency.LINEARIZABLE),
                tokens -> OptionalLong.of(revisionOf(tokens)));
    }

    private Span spanOf(ScanRequest request) {
        checkState(!closed, "The snapshot is closed. Open a new one.");
        Span span = request.checkedSpan();
        if (!span.isEmpty()
                && !new SpanUnion(record.getPrefixesList().stream()
                                .map(Span::ofPrefix)
                                .toList())
                        .covers(span)) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The read is not within the snapshot's prefixes "
                            + record.getPrefixesList().stream()
                                    .map(prefix -> Bytes.wrap(prefix.toByteArray()))
                                    .toList())
                    .advice("Give the read one of these prefixes, or open a snapshot that has its keys")
                    .build();
        }
        return span;
    }

    /** The child of a split continues the history of its parent. */
    private long revisionOf(TokenRange tokens) {
        return record.getPointsList().stream()
                .filter(point -> tokensOf(point).contains(tokens.endInclusive()))
                .findFirst()
                .orElseThrow(() -> invalidId("lacks a shard"))
                .getRevision();
    }

    static TokenRange tokensOf(Point point) {
        return ShardMapMessages.fromMessage(point.getTokens());
    }

    void keepPinned() {
        renewAfter(UNPINNED_MILLIS);
    }

    private void renewAfter(long millis) {
        var unused = calls.pause(millis).thenRun(() -> {
            if (!detached) {
                var unusedRenewal = renew().whenComplete((pinned, failure) -> {
                    if (failure == null || Calls.codeOf(failure) != ErrorCode.HISTORY_GONE) {
                        renewAfter(failure != null && Calls.isTransient(failure) ? UNPINNED_MILLIS : RENEWAL_MILLIS);
                    }
                });
            }
        });
    }

    /**
     * Ends the automatic renewals, so that only the {@link #id} needs to be kept. The snapshot stays readable as long
     * as the shards keep its history.
     */
    public AsyncSnapshot detach() {
        if (kind == Kind.BRIEF && !detached) {
            // A detached snapshot might never be released, so it relies on ordinary history instead of one of the few
            // pins.
            calls.core()
                    .finishBeforeClose(onAllShards((tokens, revision) -> RangeOperations.retain(
                                    calls, tokens, RetainOp.newBuilder(), Calls.DEFAULT_TIMEOUT)
                            .thenApply(point -> true)));
        }
        detached = true;
        return this;
    }

    /**
     * Makes the shards keep the snapshot for the next minute. Only a detached snapshot needs this call.
     *
     * @return false if a shard has too many snapshots, and keeps only its ordinary history for this one
     */
    public CompletableFuture<Boolean> renew() {
        mayBePinned = true;
        return pin(false);
    }

    /** Closes the snapshot, and completes when the shards have been told. */
    public CompletableFuture<Void> release() {
        boolean unpins = mayBePinned && !closed;
        detached = true;
        closed = true;
        return (unpins ? pin(true) : Calls.done(true)).thenAccept(told -> {});
    }

    /** Like {@link #renew}, but passes over a shard that has already dropped its part. */
    CompletableFuture<Boolean> renewWhatIsKept() {
        mayBePinned = true;
        return onAllShards((tokens, revision) -> pin(tokens, revision, false)
                .exceptionallyCompose(failure -> Calls.codeOf(failure) == ErrorCode.HISTORY_GONE
                        ? Calls.done(true)
                        : CompletableFuture.failedFuture(failure)));
    }

    private CompletableFuture<Boolean> pin(boolean release) {
        return onAllShards((tokens, revision) -> pin(tokens, revision, release));
    }

    /** Makes a call for each shard with its revision, and completes with whether all have answered true. */
    private CompletableFuture<Boolean> onAllShards(BiFunction<TokenRange, Long, CompletableFuture<Boolean>> call) {
        return Calls.joined(record.getPointsList().stream()
                        .map(point -> calls.onShardsOf(
                                tokensOf(point),
                                Calls.DEFAULT_TIMEOUT,
                                tokens -> call.apply(tokens, point.getRevision())))
                        .toList())
                .thenApply(answers -> !answers.contains(false));
    }

    private CompletableFuture<Boolean> pin(TokenRange tokens, long revision, boolean release) {
        RetainOp pin = kind.pin()
                .setRange(ShardMapMessages.toMessage(tokens))
                .setReader(record.getReader())
                .setReaderRevision(revision)
                .setRelease(release)
                .build();
        return calls.succeed(
                OperationType.OPERATION_TYPE_RETAIN,
                pin,
                tokens.endInclusive(),
                Calls.DEFAULT_TIMEOUT,
                (reply, shard) -> {
                    largestPinNumber.accumulateAndGet(reply.getNumber(), Math::max);
                    return reply.getNumber() != 0;
                });
    }

    /**
     * After the first renewal: how long ago an undo that has not finished has set the pin which this one has taken
     * over.
     */
    OptionalLong unfinishedMillis() {
        long number = largestPinNumber.get();
        return number < 2 ? OptionalLong.empty() : OptionalLong.of(number - 2);
    }

    /**
     * Like {@link #release}, but waits unless it runs on an event loop, and ignores failures: a pin lapses after a
     * minute.
     */
    @Override
    public void close() {
        Calls.finish(release());
    }
}
