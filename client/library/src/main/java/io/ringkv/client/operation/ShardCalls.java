package io.ringkv.client.operation;

import com.google.protobuf.MessageLite;
import io.grpc.ManagedChannel;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends protocol operations to shards, with the client's routing and retries. For RingKV's own servers and tools; not
 * API. Thread-safe.
 */
public interface ShardCalls {
    /** A client that has these calls. */
    interface Source {
        ShardCalls shardCalls();

        /** See {@link ShardCalls#intercepted}. */
        RingKvClient intercepted(Interceptor interceptor);
    }

    /**
     * Stands between a client and the shards, so that the lab can delay, drop or change the steps of commits, claims
     * and snapshots.
     */
    interface Interceptor {
        CompletableFuture<Reply> call(
                OperationRequest request, Function<OperationRequest, CompletableFuture<Reply>> send);
    }

    /**
     * A view of the client, without its cache, whose steps pass through the interceptor and then through any earlier
     * one.
     */
    static RingKvClient intercepted(RingKvClient client, Interceptor interceptor) {
        return ((Source) client.unwrap()).intercepted(interceptor);
    }

    /** A new channel to one server, which the caller shuts down; empty if these calls cannot make one. */
    default Optional<ManagedChannel> connect(HostPort address) {
        return Optional.empty();
    }

    /** The calls of a client from {@link RingKvClient#connect}, or of a wrapper around one. */
    static ShardCalls of(RingKvClient client) {
        return ((Source) client.unwrap()).shardCalls();
    }

    /**
     * Sends a request. Never throws.
     *
     * @return the shard's answer, whose code is OK or of the families NOT_FOUND and CONDITION_FAILED
     */
    CompletableFuture<Reply> call(OperationRequest request);

    /** Sends an operation to the leader of a shard. */
    default CompletableFuture<Reply> call(OperationType type, MessageLite body, Target target, Duration timeout) {
        return call(request(type, body, target, timeout));
    }

    /** A request for the leader of a shard. */
    static OperationRequest request(OperationType type, MessageLite body, Target target, Duration timeout) {
        return request(type, body, target, Consistency.CONSISTENCY_LINEARIZABLE, timeout);
    }

    /** A request for a replica that can answer with this consistency. */
    static OperationRequest request(
            OperationType type, MessageLite body, Target target, Consistency consistency, Duration timeout) {
        return new OperationRequest(
                type,
                body.toByteString(),
                target,
                consistency,
                Opcode.of(type).traffic() == Opcode.Traffic.BULK,
                timeout);
    }

    /** Opens the session on a shard if necessary, and reserves its next sequence number. */
    CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout);

    /** Sends a TXN under a reserved sequence number, which is released when it has completed. */
    CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout);
}
