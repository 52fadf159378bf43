package io.ringkv.lab.sabotage;

import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.shardlog.Protobuf;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Sabotages of the cuts of {@code backup follow}. Its points still equal each shard at its revision, so only the
 * history shows them.
 */
final class WrongCuts {
    private static final Executor BETWEEN_SHARDS =
            CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS, Threads.perTask("sabotage"));

    private WrongCuts() {}

    /** Each shard is cut alone when its HOLD is due, one after the other, and resumes at once. */
    static ShardCalls.Interceptor withoutPause() {
        AtomicReference<CompletableFuture<?>> last = new AtomicReference<>(ok());
        Map<OperationRequest.Target, CompletableFuture<Reply>> cuts = new ConcurrentHashMap<>();
        return (request, send) -> switch (request.type()) {
            case OPERATION_TYPE_HOLD -> {
                CompletableFuture<Boolean> resumed = new CompletableFuture<>();
                CompletableFuture<Reply> cut = last.getAndSet(resumed)
                        .thenComposeAsync(before -> send.apply(request), BETWEEN_SHARDS)
                        .thenCompose(hold -> send.apply(on(hold, OperationType.OPERATION_TYPE_CUT, request))
                                .thenCompose(
                                        pinned -> send.apply(on(hold, OperationType.OPERATION_TYPE_RELEASE, request))
                                                .thenApply(released -> pinned)))
                        .whenComplete((pinned, failure) -> resumed.complete(true));
                cuts.put(request.target(), cut);
                yield cut.thenCompose(pinned -> ok());
            }
            case OPERATION_TYPE_CUT -> cuts.getOrDefault(request.target(), ok());
            case OPERATION_TYPE_RELEASE -> ok();
            default -> send.apply(request);
        };
    }

    private static CompletableFuture<Reply> ok() {
        return CompletableFuture.completedFuture(Reply.getDefaultInstance());
    }

    private static OperationRequest on(Reply hold, OperationType type, OperationRequest asked) {
        HoldOp named = holdOf(asked).toBuilder().setName(hold.getRevision()).build();
        return ShardCalls.request(type, named, asked.target(), asked.timeout());
    }

    private static HoldOp holdOf(OperationRequest request) {
        return Protobuf.stored(HoldOp.parser(), request.body().toByteArray());
    }

    /**
     * A shard refuses a CUT while it has parts. So this waits, but then takes the revision of the hold, at which the
     * shard had them.
     */
    static ShardCalls.Interceptor withoutDraining() {
        Map<OperationRequest.Target, Long> undrained = new ConcurrentHashMap<>();
        return (request, send) -> send.apply(request).thenApply(reply -> {
            if (request.type() == OperationType.OPERATION_TYPE_HOLD && reply.getNumber() > 0) {
                undrained.put(request.target(), reply.getRevision());
            }
            boolean hadParts = request.type() == OperationType.OPERATION_TYPE_CUT
                    && undrained.remove(request.target(), holdOf(request).getName());
            return hadParts
                    ? reply.toBuilder().setRevision(holdOf(request).getName()).build()
                    : reply;
        });
    }
}
