package io.ringkv.cli.shell;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.ringkv.cli.data.OpenTransaction;
import io.ringkv.client.AsyncSnapshot;
import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.client.ClusterHistory;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.Consistency;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyLocation;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Leases;
import io.ringkv.client.MultiGetResult;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadFreshness;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanCursor;
import io.ringkv.client.ScanPage;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.SessionToken;
import io.ringkv.client.Transaction;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The client that the commands between {@code begin} and {@code commit} get, so that they need not know of the
 * transaction. Its methods block. Whatever has not been committed has the revision and version 0. Thread-safe.
 */
final class TransactionClient implements RingKvClient, OpenTransaction {

    private final RingKvClient client;
    private final Transaction async;
    private final BlockingTransaction transaction;

    TransactionClient(RingKvClient client, Duration timeout) {
        this.client = client;
        this.async = client.begin(timeout);
        this.transaction = async.blocking();
    }

    static RingKvException refusal(String what) {
        return RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                .sentence(what + " cannot be part of a transaction")
                .advice("Use get, mget, scan, count, put, del, cas and incr, or type commit or abort first")
                .build();
    }

    @Override
    public RingKvClient outside() {
        return client;
    }

    void commit() {
        transaction.commit();
    }

    private Optional<KeyValue> read(Bytes key) {
        return transaction.getEntry(key, true);
    }

    private void write(Bytes key, @Nullable Bytes value, Optional<Expiry> expiry) {
        if (value == null) {
            transaction.delete(key);
        } else if (expiry.isPresent()) {
            transaction.put(key, value, expiry.get());
        } else {
            transaction.put(key, value);
        }
    }

    private ShardId shard(Bytes key) {
        return client.blocking().locate(key).shard().id();
    }

    @Override
    public CompletableFuture<GetResult> get(Bytes key, ReadOptions options) {
        return completedFuture(new GetResult(
                read(key), new ReadFreshness(shard(key), Consistency.LINEARIZABLE, 0, OptionalLong.empty())));
    }

    @Override
    public CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options) {
        Map<Bytes, KeyValue> entries = new LinkedHashMap<>();
        transaction
                .getAll(keys)
                .keySet()
                .forEach(key -> entries.put(key, read(key).orElseThrow()));
        return completedFuture(new MultiGetResult(entries, List.of()));
    }

    @Override
    public CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options) {
        ShardId shard = shard(key);
        write(key, value, options.expiry());
        return completedFuture(new PutResult(shard, 0, 0));
    }

    @Override
    public CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options) {
        DeleteResult result = new DeleteResult(shard(key), read(key).isPresent(), 0);
        write(key, null, Optional.empty());
        return completedFuture(result);
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        return completedFuture(writeIf(key, expectation, value, options.expiry()));
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndDelete(
            Bytes key, Expectation expectation, WriteOptions options) {
        return completedFuture(writeIf(key, expectation, null, Optional.empty()));
    }

    private CompareAndSetResult writeIf(
            Bytes key, Expectation expectation, @Nullable Bytes value, Optional<Expiry> expiry) {
        ShardId shard = shard(key);
        Optional<KeyValue> current = read(key);
        try {
            transaction.check(key, expectation);
        } catch (RingKvException refusal) {
            return new CompareAndSetResult(
                    shard, false, current.map(KeyValue::modRevision).orElse(0L), Optional.of(refusal.code()), current);
        }
        write(key, value, expiry);
        return new CompareAndSetResult(shard, true, 0, Optional.empty(), Optional.empty());
    }

    @Override
    public CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options) {
        return completedFuture(new IncrementResult(shard(key), transaction.increment(key, delta), 0));
    }

    @Override
    public BlockingRingKvClient blocking() {
        return new BlockingRingKvClient(this);
    }

    @Override
    public Leases leases() {
        return client.leases();
    }

    @Override
    public ClusterHistory history() {
        throw refusal("--revision");
    }

    @Override
    public CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options) {
        throw refusal("A batch");
    }

    @Override
    public ScanCursor scan(ScanRequest request) {
        return new ScanCursor() {
            @Override
            public CompletableFuture<ScanPage> nextPage() {
                return async.scan(request).thenApply(entries -> new ScanPage(entries, false, Map.of()));
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public CompletableFuture<Long> deleteAll(ScanRequest keys) {
        return async.deleteAll(keys);
    }

    /** The function becomes a part of the open transaction. */
    @Override
    public <T> CompletableFuture<T> transact(
            Function<Transaction, ? extends CompletionStage<T>> function, WriteOptions options) {
        return function.apply(async).toCompletableFuture();
    }

    @Override
    public CompletableFuture<AsyncSnapshot> snapshot(Collection<Bytes> prefixes, Duration timeout) {
        throw refusal("--snapshot");
    }

    @Override
    public CompletableFuture<ShardMap> shardMap() {
        return client.shardMap();
    }

    @Override
    public CompletableFuture<KeyLocation> locate(Bytes key) {
        return client.locate(key);
    }

    @Override
    public ClusterAdmin admin() {
        throw refusal("A change of the cluster");
    }

    @Override
    public CompletableFuture<ClusterStatus> status(ReadOptions options) {
        return client.status(options);
    }

    @Override
    public CompletableFuture<SessionToken> sessionToken() {
        throw refusal("--session");
    }

    @Override
    public CompletableFuture<Void> joinSession(SessionToken token) {
        throw refusal("--session");
    }

    /** The connection owns the client. */
    @Override
    public void close() {}
}
