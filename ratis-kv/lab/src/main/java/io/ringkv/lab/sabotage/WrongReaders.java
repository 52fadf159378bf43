package io.ringkv.lab.sabotage;

import com.google.protobuf.MessageLite;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.client.operation.ShardCalls.Interceptor;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.lab.intercept.Gates;
import io.ringkv.lab.sabotage.hook.EntryRule;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.ClaimOp;
import io.ringkv.rpc.HistorySettings;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.main.ServerParts;
import io.ringkv.shardlog.Protobuf;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;

/** Sabotages that break one rule of snapshots or of claims on ranges. All but one change the requests of a client. */
final class WrongReaders {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private WrongReaders() {}

    /** Also what a shard answers to confirm a revision. */
    private static CompletableFuture<Reply> ok() {
        return CompletableFuture.completedFuture(Reply.getDefaultInstance());
    }

    private static OperationRequest with(OperationRequest request, MessageLite.Builder body) {
        return ShardCalls.request(request.type(), body.build(), request.target(), request.timeout())
                .inTransaction(request.claim(), request.holdMillis());
    }

    static Interceptor withoutConfirming() {
        return (request, send) -> Gates.changesOf(request).getConfirm() ? ok() : send.apply(request);
    }

    /** Each shard confirms right after its own answer, and the second round gets that reply. */
    static Interceptor confirmingEarly() {
        Map<ChangesOp, Reply> early = new ConcurrentHashMap<>();
        return (request, send) -> {
            ChangesOp asked = Gates.changesOf(request);
            Reply known = early.remove(asked);
            if (!asked.getFromNow()) {
                return known == null ? send.apply(request) : CompletableFuture.completedFuture(known);
            }
            return send.apply(request).thenCompose(first -> {
                ChangesOp.Builder confirm =
                        asked.toBuilder().clearFromNow().setConfirm(true).setAfterRevision(first.getRevision());
                return send.apply(with(request, confirm)).thenApply(second -> {
                    early.put(confirm.build(), second);
                    return first;
                });
            });
        };
    }

    /** A stale read waits for no part. */
    static Interceptor confirmingPastParts() {
        return (request, send) -> send.apply(
                Gates.changesOf(request).getConfirm()
                        ? ShardCalls.request(
                                request.type(),
                                Gates.changesOf(request),
                                request.target(),
                                io.ringkv.rpc.Consistency.CONSISTENCY_STALE,
                                request.timeout())
                        : request);
    }

    /** A change does not count if the keys are as they were. */
    static Interceptor comparingStates() {
        return (request, send) -> send.apply(request).thenCompose(reply -> {
            ChangesOp asked = Gates.changesOf(request);
            if (!asked.getConfirm() || reply.getCode() != 0) {
                return CompletableFuture.completedFuture(reply);
            }
            LongFunction<CompletableFuture<Reply>> state = revision -> send.apply(ShardCalls.request(
                    OperationType.OPERATION_TYPE_SCAN_AT,
                    ScanAtOp.newBuilder()
                            .setScan(ScanOp.newBuilder().setPrefix(asked.getKey()))
                            .setRange(asked.getRange())
                            .setRevision(revision)
                            .build(),
                    request.target(),
                    TIMEOUT));
            long now = Protobuf.stored(ChangesResult.parser(), reply.getBody().toByteArray())
                    .getThroughRevision();
            return state.apply(asked.getAfterRevision())
                    .thenCombine(
                            state.apply(now),
                            (before, after) ->
                                    before.getBody().equals(after.getBody()) ? Reply.getDefaultInstance() : reply);
        });
    }

    /**
     * A shard that was not asked for its revision is not asked to confirm either. The parent of a split keeps its last
     * token.
     */
    static Interceptor confirmingOnlyAtTheParent() {
        Set<List<Object>> asked = ConcurrentHashMap.newKeySet();
        return (request, send) -> {
            ChangesOp changes = Gates.changesOf(request);
            List<Object> shard = List.of(changes.getKey(), changes.getRange().getEndInclusive());
            if (changes.getFromNow()) {
                asked.add(shard);
            }
            return changes.getConfirm() && !asked.contains(shard) ? ok() : send.apply(request);
        };
    }

    static Interceptor readingThePresent() {
        return (request, send) -> send.apply(
                request.type() != OperationType.OPERATION_TYPE_SCAN_AT
                        ? request
                        : ShardCalls.request(
                                OperationType.OPERATION_TYPE_SCAN,
                                Protobuf.stored(
                                                ScanAtOp.parser(),
                                                request.body().toByteArray())
                                        .getScan(),
                                request.target(),
                                TIMEOUT));
    }

    /** In place of a reader's pin, the shard shortens its history to a second, which a pin would have to outlast. */
    static ServerParts ignoringPins() {
        return EntryRule.server(() -> EntryRule.changing(Opcode.RETAIN, operation -> {
            RetainOp retain = Protobuf.body(RetainOp.parser(), operation);
            return retain.getReader() == 0
                    ? retain.toBuilder()
                    : RetainOp.newBuilder()
                            .setSettings(HistorySettings.newBuilder().setKeepMillis(1_000));
        }));
    }

    private static Interceptor withoutClaims(Predicate<ClaimOp> isDropped) {
        return (request, send) -> request.type() == OperationType.OPERATION_TYPE_CLAIM
                        && isDropped.test(
                                Protobuf.stored(ClaimOp.parser(), request.body().toByteArray()))
                ? ok()
                : send.apply(request);
    }

    static Interceptor withoutSpanClaims(boolean exclusive) {
        return withoutClaims(claim ->
                claim.getSpansList().stream().anyMatch(span -> span.getWritten().isEmpty() != exclusive));
    }

    /** A write keeps no place in the queue: a check makes it optimistic, and it claims nothing after a conflict. */
    static Interceptor withOvertakenWrites() {
        Interceptor unclaimed = withoutClaims(claim -> claim.getExclusiveCount() > 0);
        return (request, send) -> {
            TxnOp txn = request.type() == OperationType.OPERATION_TYPE_TXN
                    ? Protobuf.stored(TxnOp.parser(), request.body().toByteArray())
                    : TxnOp.getDefaultInstance();
            return txn.getWritesCount() == 0
                    ? unclaimed.call(request, send)
                    : send.apply(with(
                            request,
                            txn.toBuilder()
                                    .addChecks(TxnCheck.newBuilder()
                                            .setKey(TxnMessages.keyOf(
                                                    txn.getWrites(0).getItem())))));
        };
    }
}
