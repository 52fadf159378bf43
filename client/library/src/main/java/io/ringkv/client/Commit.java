package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnPart;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

    /** Shared locks wait for exclusive ones this many times; the shards abort parts that are a second old. */
    private static final int LOCK_TRIES = 100;

    private static final long LOCK_PAUSE_MILLIS = 4;

    /**
     * How an attempt ended that was either applied or certainly not.
     *
     * @param failure null if it was applied
     * @param failedIndex the write whose condition failed
     */
    record Outcome(ShardId shard, long revision, @Nullable RingKvException failure, int failedIndex) {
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
        final List<TxnWrite> writes = new ArrayList<>();
        final List<Integer> writeIndexes = new ArrayList<>();
        final List<Token> tokens = new ArrayList<>();
        long prepareId;

        Piece(ShardId shard) {
            this.shard = shard;
        }
    }

    private final Calls calls;
    private final Duration timeout;
    private final Piece home;
    private final List<Piece> others;
    private final boolean locksOnly;

    /** Completed by the first of {@link #decide} and {@link #abort}; the other then sends nothing. */
    private final CompletableFuture<Boolean> ended = new CompletableFuture<>();

    private @Nullable Reservation reservation;

    private Commit(
            Calls calls,
            ShardMap map,
            List<TxnCheck> checks,
            List<TxnWrite> writes,
            Duration timeout,
            boolean locksOnly) {
        this.calls = calls;
        this.timeout = timeout;
        this.locksOnly = locksOnly;
        Map<ShardId, Piece> pieces = new TreeMap<>();
        checks.forEach(check -> pieceOf(check.getKey(), map, pieces).checks.add(check));
        for (int i = 0; i < writes.size(); i++) {
            Piece piece = pieceOf(TxnMessages.keyOf(writes.get(i).getItem()), map, pieces);
            piece.writes.add(writes.get(i));
            piece.writeIndexes.add(i);
        }
        LimitChecks.checkTransaction(checks.size() + writes.size(), pieces.size(), TxnMessages.bytesOf(checks, writes));
        others = new ArrayList<>(pieces.values());
        Piece first = others.stream()
                .filter(piece -> !piece.writes.isEmpty())
                .findFirst()
                .orElse(others.get(0));
        home = locksOnly ? new Piece(first.shard) : first;
        others.remove(home);
    }

    private static Piece pieceOf(ByteString key, ShardMap map, Map<ShardId, Piece> pieces) {
        Token token = KeyHash.token(key.toByteArray());
        Piece piece = pieces.computeIfAbsent(
                Objects.requireNonNull(map.shardFor(token)).id(), Piece::new);
        piece.tokens.add(token);
        return piece;
    }

    /** Commits. The future fails if the outcome is unknown, or if nothing could be sent. */
    static CompletableFuture<Outcome> run(Calls calls, List<TxnCheck> checks, List<TxnWrite> writes, Duration timeout) {
        List<Bytes> written = writes.stream()
                .map(write -> Bytes.wrap(TxnMessages.keyOf(write.getItem()).toByteArray()))
                .toList();
        return calls.evicting(written, send(calls, checks, writes, timeout));
    }

    private static CompletableFuture<Outcome> send(
            Calls calls, List<TxnCheck> checks, List<TxnWrite> writes, Duration timeout) {
        return calls.withMap(timeout, map -> {
            Commit commit = new Commit(calls, map, checks, writes, timeout, false);
            return commit.others.isEmpty()
                    ? commit.onOneShard()
                    : commit.prepare()
                            .thenCompose(prepared -> prepared.failure == null ? commit.decide() : Calls.done(prepared));
        });
    }

    /**
     * Takes shared locks on the keys; empty if that failed. End them with {@link #decide} or {@link #abort}. They also end
     * by themselves, because a sequence number that stays reserved would block the client's writes to the home.
     */
    static CompletableFuture<Optional<Commit>> lock(Calls calls, Collection<Bytes> keys, Duration timeout) {
        List<TxnCheck> checks = keys.stream()
                .map(key -> TxnCheck.newBuilder().setKey(Operations.view(key)).build())
                .toList();
        return calls.withMap(timeout, map -> {
            Commit commit = new Commit(calls, map, checks, List.of(), timeout, true);
            return commit.prepare().thenApply(prepared -> {
                if (prepared.failure != null) {
                    return Optional.empty();
                }
                calls.core().track(commit.ended, STEP_TIMEOUT, () -> {
                    var unused = commit.abort();
                });
                return Optional.of(commit);
            });
        });
    }

    private CompletableFuture<Outcome> onOneShard() {
        Target target = new Target.Keys(home.tokens.get(0), home.tokens.subList(1, home.tokens.size()));
        return calls.call(OperationType.OPERATION_TYPE_TXN, txn().build(), target, timeout)
                .handle(this::decided);
    }

    private TxnOp.Builder txn() {
        return TxnOp.newBuilder().addAllChecks(home.checks).addAllWrites(home.writes);
    }

    /** Prepares all parts, or aborts them and says why. */
    private CompletableFuture<Outcome> prepare() {
        return calls.core()
                .reservations()
                .awaitChildren(others.stream().map(piece -> piece.shard).toList(), calls, stepTimeout())
                .thenCompose(born -> calls.reserve(home.shard, stepTimeout()))
                .thenCompose(reserved -> {
                    reservation = reserved;
                    return Calls.all(others.stream()
                            .map(piece -> prepare(piece, reserved, LOCK_TRIES))
                            .toList());
                })
                .exceptionally(failure -> List.of(refused(home, failure)))
                .thenCompose(outcomes -> outcomes.stream()
                        .filter(outcome -> outcome.failure != null)
                        .min(Comparator.comparing(Outcome::isRetryable).thenComparing(Outcome::failedIndex))
                        .map(refusal -> abort().thenApply(aborted -> refusal))
                        .orElseGet(() -> Calls.done(outcomes.get(0))));
    }

    private CompletableFuture<Outcome> prepare(Piece piece, Reservation reserved, int tries) {
        PrepareOp operation = PrepareOp.newBuilder()
                .addAllChecks(piece.checks)
                .addAllWrites(piece.writes)
                .setId(reserved.id())
                .setFloor(reserved.floor())
                .build();
        return calls.call(OperationType.OPERATION_TYPE_PREPARE, operation, new Target.Shard(piece.shard), stepTimeout())
                .handle((reply, failure) -> failure == null ? answered(piece, reply) : refused(piece, failure))
                .thenCompose(outcome -> {
                    if (outcome.failure == null) {
                        piece.prepareId = outcome.revision;
                    } else if (locksOnly && tries > 1 && outcome.failure.code() == ErrorCode.TXN_CONFLICT) {
                        // Waiting with shared locks cannot deadlock, because writers never wait.
                        return calls.pause(LOCK_PAUSE_MILLIS).thenCompose(over -> prepare(piece, reserved, tries - 1));
                    }
                    return Calls.done(outcome);
                });
    }

    /** Sends the TXN for the prepared parts, and then tells them the decision. */
    CompletableFuture<Outcome> decide() {
        if (!ended.complete(true)) {
            return Calls.done(
                    refused(home, new RingKvException(ErrorCode.TXN_CONFLICT, "The transaction's locks have expired")));
        }
        Reservation reserved = Objects.requireNonNull(reservation);
        TxnOp.Builder operation = txn().setId(reserved.id());
        others.forEach(piece -> operation.addParts(
                TxnPart.newBuilder().setShard(piece.shard.value()).setPrepareId(piece.prepareId)));
        return calls.call(reserved, operation.build(), timeout)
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

    /** Aborts a transaction whose TXN has not been sent. Any thread. */
    CompletableFuture<?> abort() {
        Reservation reserved = reservation;
        if (reserved == null || !ended.complete(true)) {
            return Calls.done(true);
        }
        calls.core().runIfOpen(reserved::release);
        return finish(OperationType.OPERATION_TYPE_ABORT, reserved);
    }

    /** Tells the shards that are known to have a part. Any other part is resolved by its shard. Never fails. */
    private CompletableFuture<?> finish(OperationType type, Reservation reserved) {
        List<CompletableFuture<Reply>> sent = new ArrayList<>();
        for (Piece piece : others) {
            if (piece.prepareId != 0) {
                FinishOp operation = FinishOp.newBuilder()
                        .addParts(
                                FinishOp.Part.newBuilder().setId(reserved.id()).setPrepareId(piece.prepareId))
                        .build();
                sent.add(calls.call(type, operation, new Target.Shard(piece.shard), stepTimeout()));
            }
        }
        return Calls.all(sent).handle((replies, failure) -> true);
    }

    private Outcome decided(Reply reply, @Nullable Throwable failure) {
        if (failure == null) {
            return answered(home, reply);
        }
        if (Calls.codeOf(failure).effect() != Effect.NOT_APPLIED) {
            throw new CompletionException(Calls.cause(failure));
        }
        return refused(home, failure);
    }

    private static Outcome answered(Piece piece, Reply reply) {
        if (reply.getCode() == 0) {
            return new Outcome(piece.shard, reply.getRevision(), null, 0);
        }
        int index =
                reply.getFailedIndex() < piece.writeIndexes.size() ? piece.writeIndexes.get(reply.getFailedIndex()) : 0;
        return new Outcome(piece.shard, 0, RingKvException.fromWire(reply.getCode(), reply.getMessage(), 0), index);
    }

    private static Outcome refused(Piece piece, Throwable failure) {
        RingKvException reason = Calls.cause(failure) instanceof RingKvException known
                ? known
                : new RingKvException(ErrorCode.INTERNAL, "The commit hit an unexpected error", failure);
        if (reason.code() == ErrorCode.BATCH_SPANS_SHARDS) {
            reason = new RingKvException(
                    ErrorCode.TXN_CONFLICT, "The range of shard " + piece.shard + " changed during the commit");
        }
        return new Outcome(piece.shard, 0, reason, 0);
    }

    private Duration stepTimeout() {
        return timeout.compareTo(STEP_TIMEOUT) < 0 ? timeout : STEP_TIMEOUT;
    }
}
