package io.ringkv.client;

import io.ringkv.client.wiring.ClientCore;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;

/**
 * An asynchronous client of a RingKV cluster. One instance per process is enough: it is thread-safe, keeps one
 * connection to each server it needs, and batches concurrent requests.
 *
 * <p><b>Outcome.</b> A future completes within the timeout of its options (plus a few milliseconds), with a result or a
 * {@link io.ringkv.common.error.RingKvException}. A write that fails with a code of the family {@code OUTCOME_UNKNOWN}
 * may or may not have been applied, and may still be applied later. The same caution applies to {@code INTERNAL}. Any
 * other failure means that the write was not applied and never will be. A write takes effect at most once, however
 * often the client retries it.
 *
 * <p><b>Order.</b> An operation that starts after another one completed sees its effect. Concurrent operations may take
 * effect in either order.
 *
 * <p><b>Threads.</b> Futures complete on an event loop thread, so dependent stages must not block; use the
 * {@code Async} methods of {@link CompletableFuture}. On that thread, {@code join} and {@code get} of an incomplete
 * future of a client throw {@link IllegalStateException}. Cancelling a future does not stop the operation. A method
 * throws directly, instead of returning a failed future, if an argument exceeds a limit or the client is closed.
 *
 * <p><b>Memory.</b> {@link ClientOptions} limits the number and total size of outstanding requests. Beyond these
 * limits, a method throws CLIENT_QUEUE_FULL directly.
 */
public interface RingKvClient extends AutoCloseable {

    /**
     * Creates a client without waiting for the cluster. The first requests wait for it, within their timeouts.
     *
     * @throws io.ringkv.common.error.RingKvException if an option is invalid
     */
    static RingKvClient connect(ClientOptions options) {
        return new ClusterClient(ClientCore.start(options));
    }

    /** Returns a blocking view of this client. */
    BlockingRingKvClient blocking();

    /** Reads a key with linearizable consistency. */
    default CompletableFuture<GetResult> get(Bytes key) {
        return get(key, ReadOptions.defaults());
    }

    /** Reads a key. */
    CompletableFuture<GetResult> get(Bytes key, ReadOptions options);

    /** Reads several keys from any shards. Each key is read with linearizable consistency. */
    default CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys) {
        return multiGet(keys, ReadOptions.defaults());
    }

    /** Reads several keys from any shards. The whole read fails if one shard cannot be read. */
    CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options);

    /** Sets the value of a key, whether it exists or not. */
    default CompletableFuture<PutResult> put(Bytes key, Bytes value) {
        return put(key, value, WriteOptions.defaults());
    }

    /** Sets the value of a key, whether it exists or not. */
    CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options);

    /** Removes a key. A missing key is not an error. */
    default CompletableFuture<DeleteResult> delete(Bytes key) {
        return delete(key, WriteOptions.defaults());
    }

    /** Removes a key. A missing key is not an error. */
    CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options);

    /** Sets the value of a key if the expectation holds when it is applied. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(Bytes key, Expectation expectation, Bytes value) {
        return compareAndSet(key, expectation, value, WriteOptions.defaults());
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options);

    /** Removes a key if the expectation holds when it is applied. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(Bytes key, Expectation expectation) {
        return compareAndDelete(key, expectation, WriteOptions.defaults());
    }

    /** Removes a key if the expectation holds when it is applied. */
    CompletableFuture<CompareAndSetResult> compareAndDelete(Bytes key, Expectation expectation, WriteOptions options);

    /** Adds to a 64-bit counter that is stored as decimal text; a key that does not exist counts as 0. */
    default CompletableFuture<IncrementResult> increment(Bytes key, long delta) {
        return increment(key, delta, WriteOptions.defaults());
    }

    /**
     * Adds to a 64-bit counter that is stored as decimal text; a key that does not exist counts as 0. Fails with
     * COUNTER_OVERFLOW or NOT_A_COUNTER without changing anything.
     */
    CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options);

    /** Applies several writes to one shard atomically. */
    default CompletableFuture<BatchResult> batch(Batch batch) {
        return batch(batch, WriteOptions.defaults());
    }

    /**
     * Applies several writes to one shard atomically. Fails with BATCH_SPANS_SHARDS if the keys belong to several
     * shards.
     */
    CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options);

    /** Starts a scan over all shards, in key order. Nothing is sent until the first page is requested. */
    ScanCursor scan(ScanRequest request);

    /** Returns the client's current shard map. Waits up to 5 s for the first one. */
    CompletableFuture<ShardMap> shardMap();

    /** Locates a key in the client's current shard map. Waits up to 5 s for the first map. */
    CompletableFuture<KeyLocation> locate(Bytes key);

    /** Returns the interface for administrative requests to the shard manager. */
    ClusterAdmin admin();

    /**
     * Returns the status of the cluster as the manager sees it or, if the manager has no leader, as the contacted
     * process sees it. See {@code cluster.proto}.
     */
    default CompletableFuture<ClusterStatus> status() {
        return status(ReadOptions.defaults());
    }

    /** Returns the status of the cluster. Only the timeout of the options is used. */
    CompletableFuture<ClusterStatus> status(ReadOptions options);

    /**
     * Returns a token for everything this client has written or read so far. The SESSION reads of a client that joins
     * it are at least as recent. Fails with NO_ENDPOINT_REACHABLE if the cluster is not reached within 5 s.
     */
    CompletableFuture<SessionToken> sessionToken();

    /**
     * Makes later SESSION reads at least as recent as the token. Fails with SESSION_TOKEN_INVALID if the token belongs
     * to another cluster.
     */
    CompletableFuture<Void> joinSession(SessionToken token);

    /**
     * Fails outstanding requests, closes the sessions that have no write in doubt, and closes the connections. Waits at
     * most 1 s. Wait for your writes to complete before calling it.
     */
    @Override
    void close();
}
