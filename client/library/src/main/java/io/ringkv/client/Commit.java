package io.ringkv.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * One attempt to commit a transaction: PREPARE on all shards but the home, then TXN at the home, which decides.
 *
 * <p>Invariant: COMMIT is sent only after the home has applied the TXN, and ABORT only if the home never will. If the
 * outcome is unknown, neither is sent, and the shards ask the home themselves.
 *
 * <p>Runs on the client's event loop once started.
 */
final class Commit {
    /** The reserved sequence number holds back the home's session meanwhile, so this is shorter than a request. */
    private static final Duration STEP_TIMEOUT = Duration.ofSeconds(2);

    private static final long SMALL_BYTES = 8 << 10;

    /** A link of 128 kbit/s. */
    private static final long SLOW_BYTES_PER_MILLI = 16;

    /**
     * How an attempt ended that was either applied or certainly not.
     *
     * @param failure null if it was applied
     * @param failedIndex the write whose condition failed
     * @param isHeld whether the hold of a backup or a split has caused the conflict
     */
    record Outcome(ShardId shard, long revision, @Nullable RingKvException failure, int failedIndex, boolean isHeld) {
        Outcome(ShardId shard, long revision, @Nullable RingKvException failure, int failedIndex) {
            this(shard, revision, failure, failedIndex, false);
        }

        /** Whether a new attempt may succeed. */
        boolean isRetryable() {
            return failure != null
                    && (failure.code() == ErrorCode.TXN_CONFLICT
                            || (Calls.isTransient(failure) && failure.code() != ErrorCode.QUORUM_LOST));
        }
    }

    /** What one shard has to do. */
    private static final class Piece {
        final ShardId shard;
        final List<TxnCheck> checks = new ArrayList<>();
        final List<SpanCheck> spans = new ArrayList<>();
        final List<TxnWrite> writes = new ArrayList<>();
        final List<Integer> writeIndexes = new ArrayList<>();
        final List<Token> tokens = new ArrayList<>();
        long prepareId;
        boolean isUnanswered;

        Piece(ShardId shard) {
            this.shard = shard;
        }
    }

    private final Calls calls;
    private final Duration timeout;
    private final Piece home;
    private final List<Piece> others;
    private final KeyClaim claim;
    private final @Nullable BulkDelete deletion;
    private final long bytes;

    private @Nullable Reservation reservation;

    private Commit(
            Calls calls,
            ShardMap map,
            List<TxnCheck> checks,
            List<TransactionScan.Covered> scans,
            List<TxnWrite> writes,
            @Nullable BulkDelete deletion,
            Duration timeout,
            KeyClaim claim) {
        this.calls = calls;
        this.timeout = timeout;
        this.claim = claim;
        this.deletion = deletion;
        this.bytes = TxnMessages.bytesOf(checks, writes)
                + scans.stream().mapToLong(TransactionScan.Covered::boundBytes).sum();
        Map<ShardId, Piece> pieces = new TreeMap<>();
        checks.forEach(check -> pieceOf(check.getKey(), map, pieces).checks.add(check));
        for (int i = 0; i < writes.size(); i++) {
            Piece piece = pieceOf(TxnMessages.keyOf(writes.get(i).getItem()), map, pieces);
            piece.writes.add(writes.get(i));
            piece.writeIndexes.add(i);
        }
        scans.forEach(scan -> addSpan(scan, map, pieces));
        LimitChecks.checkTransaction(checks.size() + writes.size(), pieces.size(), bytes);
        others = new ArrayList<>(pieces.values());
        home = others.stream()
                .filter(piece -> !piece.writes.isEmpty())
                .findFirst()
                .orElse(others.get(0));

        others.remove(home);
    }

    /** Every shard that could hold a key of the span checks it, even one that had none. */
    private static void addSpan(TransactionScan.Covered scan, ShardMap map, Map<ShardId, Piece> pieces) {
        for (ShardRecord shard : scan.span().shardsIn(map)) {
            TokenRange tokens = scan.span().tokensOn(shard);
            Piece piece = pieces.computeIfAbsent(shard.id(), Piece::new);
            piece.tokens.add(tokens.endInclusive());
            piece.spans.add(SpanCheck.newBuilder()
                    .setSpan(scan.span().toMessage(tokens))
                    .setKeys((int) scan.keys().stream().filter(tokens::contains).count())
                    .build());
        }
    }

    private static Piece pieceOf(ByteString key, ShardMap map, Map<ShardId, Piece> pieces) {
        Token token = KeyHash.token(key.toByteArray());
        Piece piece = pieces.computeIfAbsent(
                Objects.requireNonNull(map.shardFor(token)).id(), Piece::new);
        piece.tokens.add(token);
        return piece;
    }

    /** Commits. The future fails if the outcome is unknown, or if nothing could be sent. */
    static CompletableFuture<Outcome> run(
            Calls calls,
            List<TxnCheck> checks,
            List<TransactionScan.Covered> scans,
            List<TxnWrite> writes,
            @Nullable BulkDelete deletion,
            Duration timeout,
            KeyClaim claim) {
        List<Bytes> written = writes.stream()
                .map(write -> Bytes.wrap(TxnMessages.keyOf(write.getItem()).toByteArray()))
                .toList();
        return calls.evicting(written, send(calls, checks, scans, writes, deletion, timeout, claim));
    }

    private static CompletableFuture<Outcome> send(
            Calls calls,
            List<TxnCheck> checks,
            List<TransactionScan.Covered> scans,
            List<TxnWrite> writes,
            @Nullable BulkDelete deletion,
            Duration timeout,
            KeyClaim claim) {
        return calls.withMap(timeout, map -> {
            Commit commit = new Commit(calls, map, checks, scans, writes, deletion, timeout, claim);
            return commit.others.isEmpty()
                    ? commit.onOneShard()
                    : commit.prepare()
                            .thenCompose(prepared -> prepared.failure == null ? commit.decide() : Calls.done(prepared));
        });
    }

    /** How long a slow link needs for this many bytes. */
    static long transferMillis(long bytes) {
        return bytes / SLOW_BYTES_PER_MILLI;
    }

    private OperationRequest request(OperationType type, MessageLite body, Target target, Duration limit) {
        return ShardCalls.request(type, body, target, limit).inTransaction(claim.id(), timeout.toMillis());
    }

    private CompletableFuture<Outcome> onOneShard() {
        Target target = new Target.Keys(home.tokens.get(0), home.tokens.subList(1, home.tokens.size()));
        return calls.call(request(OperationType.OPERATION_TYPE_TXN, txn().build(), target, timeout))
                .handle(this::decided);
    }

    private TxnOp.Builder txn() {
        TxnOp.Builder txn = TxnOp.newBuilder()
                .addAllChecks(home.checks)
                .addAllSpans(home.spans)
                .addAllWrites(home.writes);
        return deletion == null ? txn : txn.setDeletion(deletion);
    }

    /** Prepares all parts, or aborts them and says why. */
    private CompletableFuture<Outcome> prepare() {
        return calls.core()
                .reservations()
                .awaitChildren(others.stream().map(piece -> piece.shard).toList(), calls, stepTimeout())
                .thenCompose(born ->
                        calls.core().reservations().reserve(home.shard, claim.isRequested(), calls, stepTimeout()))
                .thenCompose(reserved -> {
                    reservation = reserved;
                    return Calls.all(others.stream()
                            .map(piece -> prepare(piece, reserved))
                            .toList());
                })
                .exceptionally(failure -> List.of(refused(home, failure)))
                .thenCompose(outcomes -> outcomes.stream()
                        .filter(outcome -> outcome.failure != null)
                        .min(Comparator.comparing(Outcome::isRetryable).thenComparing(Outcome::failedIndex))
                        .map(refusal -> abort().thenApply(aborted -> refusal))
                        .orElseGet(() -> Calls.done(outcomes.get(0))));
    }

    private CompletableFuture<Outcome> prepare(Piece piece, Reservation reserved) {
        PrepareOp.Builder operation = PrepareOp.newBuilder()
                .addAllChecks(piece.checks)
                .addAllSpans(piece.spans)
                .addAllWrites(piece.writes)
                .setId(reserved.id())
                .setFloor(reserved.floor());
        if (deletion != null) {
            operation.setDeletion(deletion);
        }
        return calls.call(request(
                        OperationType.OPERATION_TYPE_PREPARE,
                        operation.build(),
                        new Target.Shard(piece.shard),
                        stepTimeout()))
                .handle((reply, failure) -> {
                    Outcome outcome = failure == null ? answered(piece, reply) : refused(piece, failure);
                    piece.prepareId = outcome.revision;
                    piece.isUnanswered = failure != null && Calls.isTransient(failure);
                    return outcome;
                });
    }

    /** Sends the TXN for the prepared parts, and then tells them the decision. */
    private CompletableFuture<Outcome> decide() {
        Reservation reserved = Objects.requireNonNull(reservation);
        TxnOp.Builder operation = txn().setId(reserved.id());
        others.forEach(piece -> operation.addParts(
                TxnPart.newBuilder().setShard(piece.shard.value()).setPrepareId(piece.prepareId)));
        return calls.call(
                        reserved,
                        request(
                                OperationType.OPERATION_TYPE_TXN,
                                operation.build(),
                                new Target.Shard(home.shard),
                                timeout))
                .handle(this::decided)
                .thenCompose(outcome -> {
                    if (outcome.failure != null) {
                        return finish(OperationType.OPERATION_TYPE_ABORT, reserved)
                                .thenApply(aborted -> outcome);
                    }
                    // The caller need not wait: readers of the keys do, and the home's leader repeats the COMMIT.
                    var unused = finish(OperationType.OPERATION_TYPE_COMMIT, reserved);
                    return Calls.done(outcome);
                });
    }

    /** Aborts a transaction whose TXN has not been sent. */
    private CompletableFuture<?> abort() {
        Reservation reserved = reservation;
        if (reserved == null) {
            return Calls.done(true);
        }
        calls.core().runIfOpen(reserved::release);
        return finish(OperationType.OPERATION_TYPE_ABORT, reserved);
    }

    /** Tells the shards that may have a part, and waits for those that are known to have one. Never fails. */
    private CompletableFuture<?> finish(OperationType type, Reservation reserved) {
        List<CompletableFuture<Reply>> sent = new ArrayList<>();
        for (Piece piece : others) {
            if (piece.prepareId != 0 || piece.isUnanswered) {
                FinishOp operation = FinishOp.newBuilder()
                        .addParts(
                                FinishOp.Part.newBuilder().setId(reserved.id()).setPrepareId(piece.prepareId))
                        .build();
                CompletableFuture<Reply> reply =
                        calls.call(type, operation, new Target.Shard(piece.shard), stepTimeout());
                if (!piece.isUnanswered) {
                    sent.add(reply);
                }
            }
        }
        return Calls.all(sent).handle((replies, failure) -> true);
    }

    private Outcome decided(Reply reply, @Nullable Throwable failure) {
        if (failure == null) {
            return answered(home, reply);
        }
        if (Calls.codeOf(failure).effect() != Effect.NOT_APPLIED) {
            throw new CompletionException(Futures.cause(failure));
        }
        return refused(home, failure);
    }

    private Outcome answered(Piece piece, Reply reply) {
        claim.ended(piece.shard);
        if (reply.getCode() == 0) {
            return new Outcome(piece.shard, reply.getRevision(), null, 0);
        }
        int index =
                reply.getFailedIndex() < piece.writeIndexes.size() ? piece.writeIndexes.get(reply.getFailedIndex()) : 0;
        RingKvException refusal = RingKvException.fromWire(reply.getCode(), reply.getMessage(), 0);
        return new Outcome(
                piece.shard,
                0,
                refusal,
                index,
                refusal.code() == ErrorCode.TXN_CONFLICT && reply.getNumber() == TxnMessages.HELD);
    }

    private static Outcome refused(Piece piece, Throwable failure) {
        RingKvException reason = Calls.reasonOf(failure);
        if (reason.code() == ErrorCode.BATCH_SPANS_SHARDS) {
            reason = new RingKvException(
                    ErrorCode.TXN_CONFLICT, "The range of shard " + piece.shard + " changed during the commit");
        }
        return new Outcome(piece.shard, 0, reason, 0);
    }

    /** A transaction that is large enough to be slow on the wire has its whole timeout for each step. */
    private Duration stepTimeout() {
        return timeout.compareTo(STEP_TIMEOUT) < 0 || bytes > SMALL_BYTES ? timeout : STEP_TIMEOUT;
    }
}
