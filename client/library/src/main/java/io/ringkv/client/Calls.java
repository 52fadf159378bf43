package io.ringkv.client;

import com.google.protobuf.MessageLite;
import io.grpc.ManagedChannel;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.Reservation;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.support.HostPort;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The steps from which transactions, watches and leases are composed. Their futures complete on the event loop. */
final class Calls implements ShardCalls {
    static final Duration DEFAULT_TIMEOUT = Duration.ofMillis(Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS);

    private static final long SPLIT_PAUSE_MILLIS = 100;

    private final ClientCore core;
    private final @Nullable ClientCache cache;
    private final Interceptor interceptor;

    Calls(ClientCore core, @Nullable ClientCache cache) {
        this(core, cache, (request, send) -> send.apply(request));
    }

    private Calls(ClientCore core, @Nullable ClientCache cache, Interceptor interceptor) {
        this.interceptor = interceptor;
        this.core = core;
        this.cache = cache;
    }

    /** Evicts the keys of a write from the client's cache, if it has one, before the result completes. */
    <T> CompletableFuture<T> evicting(List<Bytes> keys, CompletableFuture<T> write) {
        return cache == null ? write : cache.evictAfter(keys, write);
    }

    /** The same for a write whose keys are not known. */
    <T> CompletableFuture<T> clearing(CompletableFuture<T> write) {
        return cache == null ? write : cache.clearAfter(write);
    }

    Calls intercepted(Interceptor outer) {
        return new Calls(
                core,
                null,
                (request, send) -> done(request)
                        .thenCompose(same -> outer.call(request, changed -> interceptor.call(changed, send)))
                        .whenCompleteAsync((reply, failure) -> {}, core.loop()));
    }

    @Override
    public Optional<ManagedChannel> connect(HostPort address) {
        return core.connect(address);
    }

    ClientCore core() {
        return core;
    }

    long nanos() {
        return core.loop().clock().nanos();
    }

    @Override
    public CompletableFuture<Reply> call(OperationRequest request) {
        return interceptor.call(request, sent -> call(sent, (reply, shard) -> reply));
    }

    /** Sends a request and converts its reply. Never throws. */
    <T> CompletableFuture<T> call(OperationRequest request, Replies.Reader<T> reader) {
        Call<T> call = new Call<>(request, reader);
        try {
            core.submit(call);
        } catch (RingKvException e) {
            call.failed(e);
        }
        return call.future();
    }

    /** A request to the leader on the bulk stream, where waiting does not use up the credit of small requests. */
    static OperationRequest bulkRequest(OperationType type, MessageLite body, Token token, Duration timeout) {
        return new OperationRequest(
                type,
                body.toByteString(),
                Target.key(token),
                io.ringkv.rpc.Consistency.CONSISTENCY_LINEARIZABLE,
                true,
                timeout);
    }

    /** Sends each shard an operation that names its range, and starts again if a range has changed. */
    <T> CompletableFuture<List<T>> onEveryShard(
            OperationType type, Function<TokenRange, MessageLite> bodies, Duration timeout, Replies.Reader<T> reader) {
        Function<ShardRecord, CompletableFuture<T>> send = shard ->
                succeed(type, bodies.apply(shard.range()), shard.range().endInclusive(), timeout, reader);
        return acrossSplits(
                timeout,
                () -> withMap(
                        timeout, map -> all(map.shards().stream().map(send).toList())));
    }

    CompletableFuture<Void> onEveryShard(
            OperationType type, Function<TokenRange, MessageLite> bodies, Duration timeout) {
        return onEveryShard(type, bodies, timeout, (reply, shard) -> reply).thenAccept(replies -> {});
    }

    /**
     * Runs a step for each shard's part of some tokens, in parallel, and joins the results. A part whose step fails
     * with RANGE_CHANGED is divided and run again; the other parts are not repeated.
     *
     * @param tokens one token, the full circle, or the range that a shard has or had
     */
    <T> CompletableFuture<List<T>> onShardsOf(
            TokenRange tokens, Duration timeout, Function<TokenRange, CompletableFuture<T>> step) {
        return acrossSplits(
                timeout,
                () -> withMap(
                        timeout,
                        map -> Objects.requireNonNull(map.shardFor(tokens.endInclusive()))
                                        .range()
                                        .contains(tokens)
                                ? step.apply(tokens).thenApply(List::of)
                                : joined(map.shards().stream()
                                        .map(ShardRecord::range)
                                        .filter(tokens::contains)
                                        .map(part -> onShardsOf(part, timeout, step))
                                        .toList())));
    }

    static <T> CompletableFuture<List<T>> joined(List<CompletableFuture<List<T>>> parts) {
        return all(parts)
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }

    /** Sends an operation to the leader that owns a token, and fails unless the reply is OK. */
    <T> CompletableFuture<T> succeed(
            OperationType type, MessageLite body, Token token, Duration timeout, Replies.Reader<T> reader) {
        return call(ShardCalls.request(type, body, Target.key(token), timeout), (reply, shard) -> {
            Replies.succeed(reply);
            return reader.read(reply, shard);
        });
    }

    @Override
    public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
        return withMap(timeout, map -> core.reservations().reserve(shard, false, this, timeout));
    }

    @Override
    public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
        Target home = new Target.Shard(new ShardId(reservation.id().getHome()));
        return call(reservation, ShardCalls.request(OperationType.OPERATION_TYPE_TXN, operation, home, timeout));
    }

    /** Sends a TXN under a reserved sequence number. */
    CompletableFuture<Reply> call(Reservation reservation, OperationRequest request) {
        return interceptor.call(request, sent -> send(reservation, sent));
    }

    private CompletableFuture<Reply> send(Reservation reservation, OperationRequest request) {
        Call<Reply> call = new Call<>(request, (reply, shard) -> reply);
        core.loop().execute(() -> {
            reservation.bind(call, nanos());
            try {
                core.submit(call);
            } catch (RingKvException e) {
                reservation.release();
                call.failed(e);
            }
        });
        return call.future();
    }

    /** Runs a step on the event loop once the shard map covers the ring. */
    <T> CompletableFuture<T> withMap(Duration timeout, Function<ShardMap, CompletableFuture<T>> step) {
        return withMap(timeout, ShardMap::isComplete, step);
    }

    /** Runs a step on the event loop once there is a shard map that is good enough. */
    <T> CompletableFuture<T> withMap(
            Duration timeout, Predicate<ShardMap> wanted, Function<ShardMap, CompletableFuture<T>> step) {
        CompletableFuture<ShardMap> known = new ClientFuture<>();
        // Composed first, so that the step cannot run on the caller's thread.
        CompletableFuture<T> result = known.thenCompose(step);
        onLoop(known, () -> {
            if (!offerMap(known, wanted)) {
                core.track(known, timeout, () -> known.completeExceptionally(core.noRoute()));
                awaitMap(known, wanted);
            }
        });
        return result;
    }

    private boolean offerMap(CompletableFuture<ShardMap> known, Predicate<ShardMap> wanted) {
        ShardMap map = core.router().map();
        return map != null && wanted.test(map) && known.complete(map);
    }

    private void awaitMap(CompletableFuture<ShardMap> known, Predicate<ShardMap> wanted) {
        core.whenMapChanges(known, () -> {
            if (!offerMap(known, wanted)) {
                awaitMap(known, wanted);
            }
        });
    }

    /** Runs a step that is safe to repeat, and runs it again while a split has changed the ranges that it goes by. */
    <T> CompletableFuture<T> acrossSplits(Duration timeout, Supplier<CompletableFuture<T>> step) {
        return acrossSplits(nanos() + timeout.toNanos(), step);
    }

    private <T> CompletableFuture<T> acrossSplits(long deadlineNanos, Supplier<CompletableFuture<T>> step) {
        return step.get()
                .exceptionallyCompose(
                        failure -> codeOf(failure) == ErrorCode.RANGE_CHANGED && deadlineNanos - nanos() > 0
                                ? pause(SPLIT_PAUSE_MILLIS).thenCompose(over -> acrossSplits(deadlineNanos, step))
                                : CompletableFuture.failedFuture(failure));
    }

    /** Completes after a random pause of half to all of this time, or fails when the client is closed. */
    CompletableFuture<Boolean> pause(long millis) {
        CompletableFuture<Boolean> over = new ClientFuture<>();
        long half = TimeUnit.MILLISECONDS.toNanos(millis) / 2;
        onLoop(
                over,
                () -> core.track(
                        over, Duration.ofNanos(half + core.random().nextLong(half + 1)), () -> over.complete(true)));
        return over;
    }

    /** Runs a task on the event loop, or fails the future if the client is closed. */
    void onLoop(CompletableFuture<?> future, Runnable task) {
        try {
            core.run(task);
        } catch (RingKvException closed) {
            future.completeExceptionally(closed);
        }
    }

    static <T> CompletableFuture<T> done(T value) {
        return ClientFuture.of(value);
    }

    /** Completes with all results in order, once every future has completed. */
    static <T> CompletableFuture<List<T>> all(List<CompletableFuture<T>> futures) {
        return done(futures)
                .thenCompose(started -> CompletableFuture.allOf(started.toArray(CompletableFuture<?>[]::new)))
                .thenApply(finished ->
                        futures.stream().map(CompletableFuture::join).toList());
    }

    static RingKvException reasonOf(Throwable failure) {
        return Futures.cause(failure) instanceof RingKvException known
                ? known
                : new RingKvException(ErrorCode.INTERNAL, "The client hit an unexpected error", failure);
    }

    static ErrorCode codeOf(Throwable failure) {
        return Futures.cause(failure) instanceof RingKvException known ? known.code() : ErrorCode.INTERNAL;
    }

    /** Whether a request that is safe to repeat may succeed later. */
    static boolean isTransient(Throwable failure) {
        ErrorCode code = codeOf(failure);
        return switch (code.family()) {
            case STALE, NOT_LEADER, OVERLOADED, UNAVAILABLE, OUTCOME_UNKNOWN -> code != ErrorCode.CLIENT_CLOSED;
            case OK, INVALID_ARGUMENT, NOT_FOUND, CONDITION_FAILED, READ_ONLY, FORBIDDEN, INTERNAL -> false;
        };
    }

    /**
     * Waits for a cleanup, unless this is an event loop. Its failure is ignored, because a lease cleans up in the end.
     */
    static void finish(CompletableFuture<?> cleanup) {
        if (CallbackThreads.mayBlock()) {
            cleanup.handle((result, failure) -> true).join();
        }
    }
}
