package io.ringkv.client;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ShardCalls;
import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.wiring.ClientCore;
import io.ringkv.client.wiring.MemberAccess;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.ring.Token;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ServerRecord;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterGrpc;
import io.ringkv.rpc.ClusterStatus;
import io.ringkv.rpc.GetStatusRequest;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link RingKvClient}: encodes requests on the caller's thread and passes them to the {@link ClientCore}.
 */
final class ClusterClient implements RingKvClient, ShardCalls.Source, MemberAccess {

    private static final io.ringkv.rpc.Consistency LINEARIZABLE = io.ringkv.rpc.Consistency.CONSISTENCY_LINEARIZABLE;

    private final ClientCore core;
    private final Calls calls;
    private final WatchBatcher watches;
    private final @Nullable ClientCache cache;
    private final BlockingRingKvClient blocking = new BlockingRingKvClient(this);

    /**
     * A client without a cache. A view for another user must be one, because cached entries are not checked for rights.
     */
    ClusterClient(ClientCore core) {
        this(new Calls(core, null), null);
    }

    ClusterClient(Calls calls, @Nullable ClientCache cache) {
        this.core = calls.core();
        this.cache = cache;
        this.calls = calls;
        this.watches = new WatchBatcher(calls);
    }

    static ClusterClient start(ClientOptions options) {
        ClientCore core = ClientCore.start(options);
        CacheOptions caching = options.cache().orElse(null);
        if (caching == null) {
            return new ClusterClient(core);
        }
        ClientCache cache =
                new ClientCache(caching, options.meterRegistry(), core.loop().clock());
        ClusterClient client = new ClusterClient(new Calls(core, cache), cache);
        caching.watchedPrefix()
                .ifPresent(prefix -> new CacheWatcher(client.calls, client.watches, cache, prefix).start());
        return client;
    }

    @Override
    public BlockingRingKvClient blocking() {
        return blocking;
    }

    @Override
    public CompletableFuture<GetResult> get(Bytes key, ReadOptions options) {
        if (cache == null || options.metadataOnly()) {
            return get(
                    key,
                    options,
                    cache == null ? options.consistency() : cache.levelAtServer(key, options.consistency()),
                    0);
        }
        core.checkOpen();
        return cache.get(key, options.consistency(), (level, revision) -> get(key, options, level, revision));
    }

    private CompletableFuture<GetResult> get(
            Bytes key, ReadOptions options, Consistency consistency, long cachedRevision) {
        OperationRequest request = new OperationRequest(
                OperationType.OPERATION_TYPE_GET,
                Operations.get(key, options.metadataOnly(), cachedRevision),
                Target.key(Operations.token(key)),
                Operations.toMessage(consistency),
                false,
                options.timeout());
        return submit(new Call<>(request, (reply, shard) -> Replies.get(reply, shard, consistency)));
    }

    @Override
    public CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options) {
        return new MultiGet(core, List.copyOf(keys), options, null).start();
    }

    @Override
    public CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options) {
        ByteString body = Operations.put(key, value);
        // The result of an idempotency key may be that of an earlier put of another value.
        if (cache == null
                || options.expiry().isPresent()
                || options.idempotencyKey().isPresent()) {
            return write(OperationType.OPERATION_TYPE_PUT, body, key, options, Replies::put);
        }
        Target target = Target.key(Operations.token(key));
        return cache.storeAfter(
                key, value, write(OperationType.OPERATION_TYPE_PUT, body, target, options, Replies::put));
    }

    @Override
    public CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options) {
        return write(OperationType.OPERATION_TYPE_DELETE, Operations.delete(key), key, options, Replies::delete);
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        ByteString body = Operations.compareAndSet(key, expectation, value);
        return write(OperationType.OPERATION_TYPE_COMPARE_AND_SET, body, key, options, Replies::compareAndSet);
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndDelete(
            Bytes key, Expectation expectation, WriteOptions options) {
        ByteString body = Operations.compareAndDelete(key, expectation);
        return write(OperationType.OPERATION_TYPE_COMPARE_AND_SET, body, key, options, Replies::compareAndSet);
    }

    @Override
    public CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options) {
        ByteString body = Operations.increment(key, delta);
        return write(OperationType.OPERATION_TYPE_INCREMENT, body, key, options, Replies::increment);
    }

    @Override
    public CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options) {
        ByteString body = Operations.batch(batch);
        Bytes first = batch.keys().get(0);
        List<Token> otherTokens = batch.keys().stream()
                .map(Operations::token)
                .filter(token -> !token.equals(Operations.token(first)))
                .distinct()
                .toList();
        Target target = new Target.Keys(Operations.token(first), otherTokens);
        return calls.evicting(
                batch.keys(), write(OperationType.OPERATION_TYPE_BATCH, body, target, options, Replies::batch));
    }

    private <T> CompletableFuture<T> write(
            OperationType type, ByteString body, Bytes key, WriteOptions options, Replies.Reader<T> reader) {
        return calls.evicting(List.of(key), write(type, body, Target.key(Operations.token(key)), options, reader));
    }

    private <T> CompletableFuture<T> write(
            OperationType type, ByteString body, Target target, WriteOptions options, Replies.Reader<T> reader) {
        Expiry expiry = options.expiry().orElse(null);
        OperationType sentType = expiry == null ? type : OperationType.OPERATION_TYPE_TXN;
        ByteString sentBody = expiry == null ? body : Operations.expiring(type, body, expiry);
        Bytes once = options.idempotencyKey().orElse(null);
        OperationRequest request = new OperationRequest(
                once == null ? sentType : OperationType.OPERATION_TYPE_IDEMPOTENT,
                once == null ? sentBody : Operations.idempotent(once, sentType, sentBody),
                target,
                LINEARIZABLE,
                false,
                options.timeout());
        return submit(new Call<>(request, reader));
    }

    private <T> CompletableFuture<T> submit(Call<T> call) {
        core.submit(call);
        return call.future();
    }

    @Override
    public RingKvClient unwrap() {
        return this;
    }

    @Override
    public Calls shardCalls() {
        return calls;
    }

    @Override
    public RingKvClient intercepted(ShardCalls.Interceptor interceptor) {
        return new ClusterClient(calls.intercepted(interceptor), null);
    }

    @Override
    public Transaction begin(Duration timeout) {
        LimitChecks.checkRequestTimeoutMillis(timeout.toMillis());
        return new Transaction(calls, timeout);
    }

    @Override
    public <T> CompletableFuture<T> transact(
            Function<Transaction, ? extends CompletionStage<T>> function, WriteOptions options) {
        return new TransactionRetries(calls, options).run(function);
    }

    @Override
    public CompletableFuture<BatchResult> transact(Batch batch, WriteOptions options) {
        return transact(List.of(), batch, options);
    }

    @Override
    public CompletableFuture<BatchResult> transact(Batch batch, FencingToken guard, WriteOptions options) {
        return transact(List.of(Transaction.check(guard)), batch, options);
    }

    private CompletableFuture<BatchResult> transact(List<TxnCheck> guards, Batch batch, WriteOptions options) {
        List<TxnWrite> writes = batch.toOperation().getItemsList().stream()
                .map(item -> TxnWrite.newBuilder().setItem(item).build())
                .toList();
        return new TransactionRetries(calls, options).run(guards, writes);
    }

    @Override
    public CompletableFuture<Watch> watch(WatchRequest request) {
        return Watch.start(calls, watches, request);
    }

    @Override
    public ClusterHistory history() {
        return new ClusterHistory(this, calls, Calls.DEFAULT_TIMEOUT);
    }

    @Override
    public Leases leases() {
        return new Leases(calls, Calls.DEFAULT_TIMEOUT);
    }

    @Override
    public CompletableFuture<Optional<KeyExpiry>> expiry(Bytes key, ReadOptions options) {
        LimitChecks.checkKeyLength(key.size());
        return leases().withTimeout(options.timeout()).expiryOf(key, options.timeout());
    }

    @Override
    public CompletableFuture<Boolean> setExpiry(Bytes key, WriteOptions options) {
        if (options.idempotencyKey().isPresent()) {
            throw new RingKvException(ErrorCode.INVALID_ARGUMENT, "Changing an expiry takes no idempotency key");
        }
        return write(
                OperationType.OPERATION_TYPE_SET_EXPIRY,
                Operations.setExpiry(key, options.expiry().orElse(null)),
                key,
                WriteOptions.defaults().withTimeout(options.timeout()),
                (reply, shard) -> Replies.put(reply, shard).revision() != 0);
    }

    @Override
    public CompletableFuture<DistributedLock> lock(Bytes name, LockOptions options) {
        return new LockAcquisition(this, calls, name, options).start();
    }

    @Override
    public ScanCursor scan(ScanRequest request) {
        return new MergingScan(core, request, MergingScan.current(calls, request, 0));
    }

    @Override
    public CompletableFuture<Long> count(ScanRequest keys) {
        core.checkOpen();
        keys.checkedSpan();
        return calls.withMap(keys.timeout(), _ -> RangeOperations.count(calls, keys, tokens -> OptionalLong.empty()));
    }

    @Override
    public CompletableFuture<Long> deleteAll(ScanRequest keys) {
        return BulkDeletion.start(this, keys).deleted();
    }

    @Override
    public CompletableFuture<AsyncSnapshot> snapshot(Collection<Bytes> prefixes, Duration timeout) {
        return new SnapshotOpening(calls, prefixes, timeout).start();
    }

    @Override
    public CompletableFuture<AsyncSnapshot> joinSnapshot(String id, Duration timeout) {
        return AsyncSnapshot.join(calls, id, timeout);
    }

    @Override
    public CompletableFuture<ShardMap> shardMap() {
        return withMap(Calls.DEFAULT_TIMEOUT, Function.identity());
    }

    @Override
    public CompletableFuture<KeyLocation> locate(Bytes key) {
        Token token = Operations.token(key);
        return withMap(Calls.DEFAULT_TIMEOUT, map -> {
            ShardRoute route = core.router().route(token);
            if (route == null) {
                throw core.noRoute();
            }
            List<ServerRecord> replicas = route.record().replicas().stream()
                    .map(ReplicaRecord::server)
                    .map(map::server)
                    .filter(Objects::nonNull)
                    .toList();
            ServerId leader = route.leader();
            Optional<ServerRecord> leading = Optional.ofNullable(leader == null ? null : map.server(leader));
            return new KeyLocation(token, route.record(), leading, replicas);
        });
    }

    @Override
    public CompletableFuture<ClusterStatus> status(ReadOptions options) {
        return new ClusterQuery<ClusterStatus>(
                        core,
                        options.timeout(),
                        (channel, timeoutMillis, answer) -> ClusterGrpc.newStub(channel)
                                .withDeadlineAfter(timeoutMillis, TimeUnit.MILLISECONDS)
                                .getStatus(GetStatusRequest.getDefaultInstance(), answer),
                        failure -> failure.code() != ErrorCode.UNAUTHENTICATED)
                .start();
    }

    @Override
    public ClusterAdmin admin() {
        return new AdminCalls(core);
    }

    @Override
    public CompletableFuture<SessionToken> sessionToken() {
        return withMap(
                Calls.DEFAULT_TIMEOUT,
                map -> new SessionToken(map.cluster(), core.router().revisionsSeen()));
    }

    @Override
    public CompletableFuture<Void> joinSession(SessionToken token) {
        // A shard that the map lacks was split off later, and a replica of its parent that lags would miss its writes.
        Predicate<ShardMap> isRecent = map -> !map.cluster().equals(token.cluster())
                || map.shards().isEmpty()
                || token.revisions().keySet().stream().allMatch(life -> map.shard(life.shard()) != null);
        core.checkOpen();
        return calls.withMap(Calls.DEFAULT_TIMEOUT, isRecent, map -> {
                    token.checkCluster(map.cluster());
                    core.router().joinRevisions(token.revisions());
                    return Calls.done(map);
                })
                .thenAccept(joined -> {});
    }

    /** Runs something on the loop once a shard map is known, and completes with its result. */
    private <T> CompletableFuture<T> withMap(Duration timeout, Function<ShardMap, T> task) {
        CompletableFuture<T> future = new ClientFuture<>();
        core.run(() -> {
            core.track(future, timeout, () -> future.completeExceptionally(core.noRoute()));
            core.whenMapKnown(future, () -> completeWith(future, task));
        });
        return future;
    }

    private <T> void completeWith(CompletableFuture<T> future, Function<ShardMap, T> task) {
        @Nullable ShardMap map = core.router().map();
        if (map == null) {
            future.completeExceptionally(core.noRoute());
            return;
        }
        try {
            future.complete(task.apply(map));
        } catch (RingKvException e) {
            future.completeExceptionally(e);
        }
    }

    @Override
    public void close() {
        core.close();
    }

    @Override
    public RingKvClient onBehalfOf(OnBehalfOf caller) {
        return new ClusterClient(core.onBehalfOf(caller));
    }

    @Override
    public void reconnect() {
        core.reconnect();
    }
}
