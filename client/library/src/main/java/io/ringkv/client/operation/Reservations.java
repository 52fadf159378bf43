package io.ringkv.client.operation;

import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.client.session.ShardSession;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.OpenOp;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Makes {@link Reservation}s. Runs on the client's event loop. */
public final class Reservations {
    private final long sessionIdleMillis;
    private final ShardRouter router;
    private final SequenceAllocator sequences;

    Reservations(long sessionIdleMillis, ShardRouter router, SequenceAllocator sequences) {
        this.sessionIdleMillis = sessionIdleMillis;
        this.router = router;
        this.sequences = sequences;
    }

    /**
     * Completes when those of the shards that may be unborn children of a split have answered. A transaction that
     * waited for them later would hold its locks and its home's sequence window meanwhile.
     */
    public CompletableFuture<Void> awaitChildren(List<ShardId> shards, ShardCalls calls, Duration timeout) {
        return CompletableFuture.allOf(shards.stream()
                .map(router::route)
                .filter(route -> route != null && route.mayBeUnborn())
                .map(route -> reserve(route.id(), false, calls, timeout).thenAccept(Reservation::release))
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Reserves the next sequence number on a shard, after opening the session if its id is not known yet. */
    public CompletableFuture<Reservation> reserve(ShardId shard, boolean claimed, ShardCalls calls, Duration timeout) {
        ShardRoute route = router.route(shard);
        if (route == null) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.UNKNOWN_SHARD, "Shard " + shard + " is not in the shard map"));
        }
        ShardSession<PendingOperation> session = sequences.sessionOf(route, claimed);
        if (session.id() == 0) {
            int generation = session.generation();
            OpenOp open = OpenOp.newBuilder()
                    .setClientId(IdMessages.toBytes(session.client()))
                    .setIdleMillis(sessionIdleMillis)
                    .build();
            return calls.call(OperationType.OPERATION_TYPE_OPEN, open, new Target.Shard(shard), timeout)
                    .thenCompose(reply -> {
                        session.learned(reply.getNumber(), generation);
                        return reserve(shard, claimed, calls, timeout);
                    });
        }
        if (session.window().isFull()) {
            return CompletableFuture.failedFuture(new RingKvException(
                    ErrorCode.OVERLOADED,
                    "The session on shard " + shard + " has reached its limit of outstanding writes"));
        }
        return CompletableFuture.completedFuture(new Reservation(sequences, shard, session));
    }
}
