package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * One run of {@link RingKvClient#deleteAll}, for a caller that also wants to know whether it can be undone.
 * Thread-safe.
 *
 * <pre>{@code
 * BulkDeletion deletion = BulkDeletion.start(client, ScanRequest.prefix("cart/"));
 * long keys = deletion.deleted().join();
 * UndoOffer undo = deletion.undoOffer();
 * }</pre>
 */
public final class BulkDeletion {
    static final String NO_KEYS = "it has deleted no key";

    private final RingKvClient client;
    private final Calls calls;
    private final ScanRequest keys;
    private final long startNanos;
    private final CompletableFuture<Long> deleted = new ClientFuture<>();

    /** The tokens on which a step has deleted keys. Only on the event loop. */
    private final Set<TokenRange> touched = new LinkedHashSet<>();

    private volatile long id;
    private volatile boolean mayHaveDeleted;
    private volatile UndoOffer offer = UndoOffer.none("it has not ended");

    private BulkDeletion(RingKvClient client, Calls calls, ScanRequest keys, long id) {
        this.id = id;
        this.client = client;
        this.calls = calls;
        this.keys = keys;
        this.startNanos = calls.nanos();
    }

    /** Begins to delete the keys that a scan finds. */
    public static BulkDeletion start(RingKvClient client, ScanRequest keys) {
        return start(client, keys, 0);
    }

    /**
     * Once {@link #deleted} has completed: deletes a further range under the same id, so that one undo brings back
     * both.
     */
    public BulkDeletion thenDelete(ScanRequest more) {
        return start(client, more, id);
    }

    private static BulkDeletion start(RingKvClient client, ScanRequest keys, long id) {
        Calls calls = (Calls) ShardCalls.of(client);
        calls.core().checkOpen();
        BulkDeletion deletion = new BulkDeletion(client, calls, keys, id);
        var unused = calls.withMap(keys.timeout(), _ -> deletion.run()).whenComplete((count, failure) -> {
            if (failure == null) {
                deletion.deleted.complete(count);
            } else {
                deletion.deleted.completeExceptionally(Futures.cause(failure));
            }
        });
        return deletion;
    }

    /** Completes with the number of deleted keys. */
    public CompletableFuture<Long> deleted() {
        return deleted;
    }

    /** Once {@link #deleted} has failed: false if certainly no key was deleted. */
    public boolean mayHaveDeleted() {
        return mayHaveDeleted;
    }

    /**
     * Once {@link #deleted} has completed: whether the deletion can be undone. After a failure it has at most the id.
     */
    public UndoOffer undoOffer() {
        return offer;
    }

    private CompletableFuture<Long> run() {
        if (keys.limit() != 0) {
            return deleteOneByOne("a request with a limit deletes its keys one by one");
        } else if (keys.hasSwappedBounds()) {
            return deleteOneByOne("a request whose start is above its end deletes its keys one by one");
        }
        if (id == 0) {
            id = DeletionSteps.newId(calls);
        }
        offer = UndoOffer.refused(id, "it has not ended");
        Span all = keys.span();
        return calls.clearing(RangeOperations.sum(calls, all, all.tokens(), keys.timeout(), this::step))
                .thenCompose(count -> end(count).thenApply(ended -> count))
                // A user who may not write the whole range may still write every key that exists in it.
                .exceptionallyCompose(failure -> Calls.codeOf(failure) == ErrorCode.PERMISSION_DENIED && !mayHaveDeleted
                        ? deleteOneByOne(
                                "a user who may not read and write the whole range deletes its keys one by one")
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<Long> deleteOneByOne(String obstacle) {
        offer = UndoOffer.none(obstacle);
        WriteOptions options = WriteOptions.defaults().withTimeout(keys.timeout());
        return RangeOperations.deleteByScan(
                client, keys, key -> observed(client.delete(key, options), DeleteResult::existed));
    }

    private <T> CompletableFuture<T> observed(CompletableFuture<T> write, Predicate<T> hasDeleted) {
        return write.whenComplete((result, failure) -> {
            if (failure == null
                    ? hasDeleted.test(result)
                    : Calls.codeOf(failure).effect() != Effect.NOT_APPLIED) {
                mayHaveDeleted = true;
            }
        });
    }

    private CompletableFuture<RangeOperations.Step> step(Span rest, TokenRange tokens) {
        DeleteRangeOp.Builder step = DeleteRangeOp.newBuilder().setSpan(rest.toMessage(tokens));
        step.getDeletionBuilder().setId(id).addRanges(keys.span().toDeletionRange());
        CompletableFuture<Reply> sent = calls.call(
                OperationType.OPERATION_TYPE_DELETE_RANGE,
                step.build(),
                Target.key(tokens.endInclusive()),
                keys.timeout());
        return observed(sent, reply -> reply.getNumber() > 0).thenApply(reply -> {
            // The answer to a retry has no body, and the next step then passes the deleted keys again.
            ByteString next = Replies.body(reply, Entry.parser()).getKey();
            if (reply.getNumber() > 0) {
                touched.add(tokens);
            }
            return new RangeOperations.Step(
                    reply.getNumber(),
                    reply.getFailedIndex() == 0 ? null : next.isEmpty() ? rest : rest.rest(next, false));
        });
    }

    /** Asks the shards whether they keep the values, and has the deletion written to one audit log. Never fails. */
    private CompletableFuture<Boolean> end(long count) {
        if (count == 0) {
            offer = UndoOffer.none(NO_KEYS);
            return Calls.done(true);
        }
        // The halves of a split are asked for their parent too.
        List<TokenRange> shards = touched.stream()
                .filter(tokens -> touched.stream().noneMatch(other -> !other.equals(tokens) && other.contains(tokens)))
                .toList();
        return ask(shards.get(0), query -> query.setAuditedKeys(count))
                .thenCompose(first -> {
                    boolean isAudited =
                            first.stream().anyMatch(shard -> shard.result().getAudited());
                    return Calls.joined(Stream.concat(
                                    Stream.of(Calls.done(first)),
                                    shards.stream()
                                            .skip(1)
                                            .map(tokens ->
                                                    ask(tokens, query -> isAudited ? query.setAuditedKeys(0) : query)))
                            .toList());
                })
                .handle((steps, failure) -> {
                    offer = failure == null
                            ? new DeletionSteps(steps).offer(id, count)
                            : DeletionSteps.unknownOffer(id, failure);
                    return true;
                });
    }

    private CompletableFuture<List<DeletionSteps.Shard>> ask(
            TokenRange tokens, UnaryOperator<DeletionsOp.Builder> audit) {
        return DeletionSteps.read(
                calls,
                audit.apply(DeletionSteps.query(calls, keys.span(), id, startNanos))
                        .build(),
                tokens,
                keys.timeout());
    }
}
