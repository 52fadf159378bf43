package io.ringkv.lab.intercept;

import io.ringkv.client.RingKvClient;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.shardlog.Protobuf;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Runs one call of the real client, stops some of its requests, and lets the calling thread act meanwhile. Used once.
 */
public final class Gates {
    private record Gate(
            Predicate<OperationRequest> stops,
            Runnable meanwhile,
            CompletableFuture<Boolean> reached,
            CompletableFuture<Boolean> opened) {}

    private final List<Gate> gates = new ArrayList<>();
    private final Queue<CompletableFuture<?>> sent = new ConcurrentLinkedQueue<>();

    /**
     * Adds a gate, which opens after the earlier ones and stays open. Its action runs once all requests that passed are
     * answered.
     */
    public Gates before(Predicate<OperationRequest> stops, Runnable meanwhile) {
        gates.add(new Gate(stops, meanwhile, new CompletableFuture<>(), new CompletableFuture<>()));
        return this;
    }

    /** Starts the call, and returns when all gates are open. */
    public <T> CompletableFuture<T> run(RingKvClient client, Function<RingKvClient, CompletableFuture<T>> call) {
        CompletableFuture<T> result = call.apply(ShardCalls.intercepted(client, this::pass));
        try {
            for (Gate gate : gates) {
                settle(CompletableFuture.anyOf(gate.reached, result));
                // This runs on the client's event loop, and so after the other requests of the same round.
                settle(client.shardMap());
                sent.forEach(Gates::settle);
                if (!result.isDone()) {
                    gate.meanwhile.run();
                }
                gate.opened.complete(true);
            }
        } finally {
            gates.forEach(gate -> gate.opened.complete(true));
        }
        return result;
    }

    private CompletableFuture<Reply> pass(
            OperationRequest request, Function<OperationRequest, CompletableFuture<Reply>> send) {
        for (Gate gate : gates) {
            if (!gate.opened.isDone() && gate.stops.test(request)) {
                // The call may never meet an earlier gate, for example on a single shard.
                gates.subList(0, gates.indexOf(gate) + 1).forEach(each -> each.reached.complete(true));
                return gate.opened.thenCompose(opened -> pass(request, send));
            }
        }
        // Without a hold time, the shards abort a stopped commit after a second.
        CompletableFuture<Reply> reply = send.apply(
                request.type() == OperationType.OPERATION_TYPE_PREPARE
                        ? request.inTransaction(request.claim(), 0)
                        : request);
        sent.add(reply);
        return reply;
    }

    private static void settle(CompletableFuture<?> future) {
        future.handle((result, failure) -> true).join();
    }

    /** A view of a client that sends some requests late. */
    public static RingKvClient delaying(RingKvClient client, long millis, Predicate<OperationRequest> isLate) {
        return ShardCalls.intercepted(
                client,
                (request, send) -> isLate.test(request)
                        ? new CompletableFuture<OperationRequest>()
                                .completeOnTimeout(request, millis, TimeUnit.MILLISECONDS)
                                .thenCompose(send)
                        : send.apply(request));
    }

    /** The body of a CHANGES; the default instance for any other request. */
    public static ChangesOp changesOf(OperationRequest request) {
        return request.type() == OperationType.OPERATION_TYPE_CHANGES
                ? Protobuf.stored(ChangesOp.parser(), request.body().toByteArray())
                : ChangesOp.getDefaultInstance();
    }
}
