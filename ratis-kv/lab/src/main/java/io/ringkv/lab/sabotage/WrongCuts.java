package io.ringkv.lab.sabotage;

import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.rpc.HoldOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.server.log.Protobuf;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/** Sabotages of the cuts of {@code backup follow}. Its points still equal each shard at its revision, so only the history shows them. */
final class WrongCuts {
    private WrongCuts() {}

    /** Each shard resumes as soon as it has its revision, and only then is the next one asked. */
    static ShardCalls.Interceptor withoutPause() {
        AtomicReference<CompletableFuture<?>> last = new AtomicReference<>(ok());
        return (request, send) -> switch (request.type()) {
            case OPERATION_TYPE_CUT -> {
                CompletableFuture<Boolean> resumed = new CompletableFuture<>();
                yield last.getAndSet(resumed)
                        .thenCompose(before -> send.apply(request))
                        .thenCompose(cut -> send.apply(release(request)).thenApply(released -> cut))
                        .whenComplete((cut, failure) -> resumed.complete(true));
            }
            case OPERATION_TYPE_RELEASE -> send.apply(request).thenCompose(ended -> ok());
            default -> send.apply(request);
        };
    }

    private static CompletableFuture<Reply> ok() {
        return CompletableFuture.completedFuture(Reply.getDefaultInstance());
    }

    private static OperationRequest release(OperationRequest cut) {
        return ShardCalls.request(OperationType.OPERATION_TYPE_RELEASE, holdOf(cut), cut.target(), cut.timeout());
    }

    private static HoldOp holdOf(OperationRequest cut) {
        return Protobuf.stored(HoldOp.parser(), cut.body().toByteArray());
    }

    /** A shard refuses a CUT while it has parts. So this waits, but then takes the revision of the hold, at which the shard had them. */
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
