package io.ringkv.testing;

import io.ringkv.client.Batch;
import io.ringkv.client.BatchResult;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.ClusterAdmin;
import io.ringkv.client.CompareAndSetResult;
import io.ringkv.client.DeleteResult;
import io.ringkv.client.Expectation;
import io.ringkv.client.GetResult;
import io.ringkv.client.IncrementResult;
import io.ringkv.client.KeyLocation;
import io.ringkv.client.MultiGetResult;
import io.ringkv.client.PutResult;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.ScanCursor;
import io.ringkv.client.ScanRequest;
import io.ringkv.client.SessionToken;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/** A client that delegates to another. The base of the recording client and of the lab's faulty ones; not API. */
public class ForwardingClient implements RingKvClient {
    private final RingKvClient real;

    public ForwardingClient(RingKvClient real) {
        this.real = real;
    }

    @Override
    public BlockingRingKvClient blocking() {
        return new BlockingRingKvClient(this);
    }

    @Override
    public CompletableFuture<GetResult> get(Bytes key, ReadOptions options) {
        return real.get(key, options);
    }

    @Override
    public CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options) {
        return real.multiGet(keys, options);
    }

    @Override
    public CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options) {
        return real.put(key, value, options);
    }

    @Override
    public CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options) {
        return real.delete(key, options);
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        return real.compareAndSet(key, expectation, value, options);
    }

    @Override
    public CompletableFuture<CompareAndSetResult> compareAndDelete(
            Bytes key, Expectation expectation, WriteOptions options) {
        return real.compareAndDelete(key, expectation, options);
    }

    @Override
    public CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options) {
        return real.increment(key, delta, options);
    }

    @Override
    public CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options) {
        return real.batch(batch, options);
    }

    @Override
    public ScanCursor scan(ScanRequest request) {
        return real.scan(request);
    }

    @Override
    public CompletableFuture<ShardMap> shardMap() {
        return real.shardMap();
    }

    @Override
    public CompletableFuture<KeyLocation> locate(Bytes key) {
        return real.locate(key);
    }

    @Override
    public ClusterAdmin admin() {
        return real.admin();
    }

    @Override
    public CompletableFuture<ClusterStatus> status(ReadOptions options) {
        return real.status(options);
    }

    @Override
    public CompletableFuture<SessionToken> sessionToken() {
        return real.sessionToken();
    }

    @Override
    public CompletableFuture<Void> joinSession(SessionToken token) {
        return real.joinSession(token);
    }

    @Override
    public RingKvClient unwrap() {
        return real.unwrap();
    }

    @Override
    public void close() {
        real.close();
    }
}
