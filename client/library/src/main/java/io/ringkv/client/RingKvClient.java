package io.ringkv.client;

import io.ringkv.client.wiring.LibraryVersions;
import io.ringkv.common.limit.LimitChecks;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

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
 * <p><b>Keys and values</b> are {@link Bytes}. The overloads for {@code byte[]} copy the array. Those for
 * {@code String} encode it as UTF-8, and throw INVALID_ARGUMENT if it has an unpaired surrogate.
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
        LibraryVersions.check();
        return ClusterClient.start(options);
    }

    /**
     * Creates a client with the default options, without waiting for the cluster.
     *
     * @param endpoints addresses of servers or managers, such as {@code localhost:7400,localhost:7410}
     * @throws io.ringkv.common.error.RingKvException ADDRESS_INVALID
     */
    static RingKvClient connect(String endpoints) {
        return connect(ClientOptions.of(endpoints));
    }

    /** Returns a blocking view of this client. Closing the view closes this client. */
    BlockingRingKvClient blocking();

    /** Reads a key with linearizable consistency. */
    default CompletableFuture<GetResult> get(Bytes key) {
        return get(key, ReadOptions.defaults());
    }

    /** Reads a key. */
    CompletableFuture<GetResult> get(Bytes key, ReadOptions options);

    /** See {@link #get(Bytes)}. */
    default CompletableFuture<GetResult> get(String key) {
        return get(Bytes.ofText(key));
    }

    /** See {@link #get(Bytes, ReadOptions)}. */
    default CompletableFuture<GetResult> get(String key, ReadOptions options) {
        return get(Bytes.ofText(key), options);
    }

    /** See {@link #get(Bytes)}. */
    default CompletableFuture<GetResult> get(byte[] key) {
        return get(Bytes.copyOf(key));
    }

    /** See {@link #get(Bytes, ReadOptions)}. */
    default CompletableFuture<GetResult> get(byte[] key, ReadOptions options) {
        return get(Bytes.copyOf(key), options);
    }

    /** Reads several keys from any shards. Each key is read with linearizable consistency. */
    default CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys) {
        return multiGet(keys, ReadOptions.defaults());
    }

    /** Reads several keys from any shards. The whole read fails if one shard cannot be read. */
    CompletableFuture<MultiGetResult> multiGet(Collection<Bytes> keys, ReadOptions options);

    /** See {@link #multiGet(Collection)}. */
    default CompletableFuture<MultiGetResult> multiGet(String... keys) {
        return multiGet(Arrays.stream(keys).map(Bytes::ofText).toList());
    }

    /** See {@link #multiGet(Collection)}. */
    default CompletableFuture<MultiGetResult> multiGet(byte[]... keys) {
        return multiGet(Arrays.stream(keys).map(Bytes::copyOf).toList());
    }

    /** Sets the value of a key, whether it exists or not. */
    default CompletableFuture<PutResult> put(Bytes key, Bytes value) {
        return put(key, value, WriteOptions.defaults());
    }

    /** Sets the value of a key, whether it exists or not. */
    CompletableFuture<PutResult> put(Bytes key, Bytes value, WriteOptions options);

    /** See {@link #put(Bytes, Bytes)}. */
    default CompletableFuture<PutResult> put(String key, String value) {
        return put(Bytes.ofText(key), Bytes.ofText(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    default CompletableFuture<PutResult> put(String key, String value, WriteOptions options) {
        return put(Bytes.ofText(key), Bytes.ofText(value), options);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    default CompletableFuture<PutResult> put(String key, byte[] value) {
        return put(Bytes.ofText(key), Bytes.copyOf(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    default CompletableFuture<PutResult> put(String key, byte[] value, WriteOptions options) {
        return put(Bytes.ofText(key), Bytes.copyOf(value), options);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    default CompletableFuture<PutResult> put(byte[] key, byte[] value) {
        return put(Bytes.copyOf(key), Bytes.copyOf(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    default CompletableFuture<PutResult> put(byte[] key, byte[] value, WriteOptions options) {
        return put(Bytes.copyOf(key), Bytes.copyOf(value), options);
    }

    /** Removes a key. A missing key is not an error. */
    default CompletableFuture<DeleteResult> delete(Bytes key) {
        return delete(key, WriteOptions.defaults());
    }

    /** Removes a key. A missing key is not an error. */
    CompletableFuture<DeleteResult> delete(Bytes key, WriteOptions options);

    /** See {@link #delete(Bytes)}. */
    default CompletableFuture<DeleteResult> delete(String key) {
        return delete(Bytes.ofText(key));
    }

    /** See {@link #delete(Bytes, WriteOptions)}. */
    default CompletableFuture<DeleteResult> delete(String key, WriteOptions options) {
        return delete(Bytes.ofText(key), options);
    }

    /** See {@link #delete(Bytes)}. */
    default CompletableFuture<DeleteResult> delete(byte[] key) {
        return delete(Bytes.copyOf(key));
    }

    /** See {@link #delete(Bytes, WriteOptions)}. */
    default CompletableFuture<DeleteResult> delete(byte[] key, WriteOptions options) {
        return delete(Bytes.copyOf(key), options);
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(Bytes key, Expectation expectation, Bytes value) {
        return compareAndSet(key, expectation, value, WriteOptions.defaults());
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    CompletableFuture<CompareAndSetResult> compareAndSet(
            Bytes key, Expectation expectation, Bytes value, WriteOptions options);

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(String key, Expectation expectation, String value) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.ofText(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(
            String key, Expectation expectation, String value, WriteOptions options) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.ofText(value), options);
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(String key, Expectation expectation, byte[] value) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.copyOf(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(
            String key, Expectation expectation, byte[] value, WriteOptions options) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.copyOf(value), options);
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(byte[] key, Expectation expectation, byte[] value) {
        return compareAndSet(Bytes.copyOf(key), expectation, Bytes.copyOf(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    default CompletableFuture<CompareAndSetResult> compareAndSet(
            byte[] key, Expectation expectation, byte[] value, WriteOptions options) {
        return compareAndSet(Bytes.copyOf(key), expectation, Bytes.copyOf(value), options);
    }

    /** Removes a key if the expectation holds when it is applied. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(Bytes key, Expectation expectation) {
        return compareAndDelete(key, expectation, WriteOptions.defaults());
    }

    /** Removes a key if the expectation holds when it is applied. */
    CompletableFuture<CompareAndSetResult> compareAndDelete(Bytes key, Expectation expectation, WriteOptions options);

    /** See {@link #compareAndDelete(Bytes, Expectation)}. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(String key, Expectation expectation) {
        return compareAndDelete(Bytes.ofText(key), expectation);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation, WriteOptions)}. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(
            String key, Expectation expectation, WriteOptions options) {
        return compareAndDelete(Bytes.ofText(key), expectation, options);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation)}. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(byte[] key, Expectation expectation) {
        return compareAndDelete(Bytes.copyOf(key), expectation);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation, WriteOptions)}. */
    default CompletableFuture<CompareAndSetResult> compareAndDelete(
            byte[] key, Expectation expectation, WriteOptions options) {
        return compareAndDelete(Bytes.copyOf(key), expectation, options);
    }

    /** Adds to a 64-bit counter that is stored as decimal text; a key that does not exist counts as 0. */
    default CompletableFuture<IncrementResult> increment(Bytes key, long delta) {
        return increment(key, delta, WriteOptions.defaults());
    }

    /**
     * Adds to a 64-bit counter that is stored as decimal text; a key that does not exist counts as 0. Fails with
     * COUNTER_OVERFLOW or NOT_A_COUNTER without changing anything.
     */
    CompletableFuture<IncrementResult> increment(Bytes key, long delta, WriteOptions options);

    /** See {@link #increment(Bytes, long)}. */
    default CompletableFuture<IncrementResult> increment(String key, long delta) {
        return increment(Bytes.ofText(key), delta);
    }

    /** See {@link #increment(Bytes, long, WriteOptions)}. */
    default CompletableFuture<IncrementResult> increment(String key, long delta, WriteOptions options) {
        return increment(Bytes.ofText(key), delta, options);
    }

    /** See {@link #increment(Bytes, long)}. */
    default CompletableFuture<IncrementResult> increment(byte[] key, long delta) {
        return increment(Bytes.copyOf(key), delta);
    }

    /** See {@link #increment(Bytes, long, WriteOptions)}. */
    default CompletableFuture<IncrementResult> increment(byte[] key, long delta, WriteOptions options) {
        return increment(Bytes.copyOf(key), delta, options);
    }

    /** Applies several writes to one shard atomically. */
    default CompletableFuture<BatchResult> batch(Batch batch) {
        return batch(batch, WriteOptions.defaults());
    }

    /**
     * Applies several writes to one shard atomically. Fails with BATCH_SPANS_SHARDS if the keys belong to several
     * shards.
     */
    CompletableFuture<BatchResult> batch(Batch batch, WriteOptions options);

    /** Runs a function as a transaction, with the default timeout. See {@link #transact(Function, WriteOptions)}. */
    default <T> CompletableFuture<T> transact(Function<Transaction, ? extends CompletionStage<T>> function) {
        return transact(function, WriteOptions.defaults());
    }

    /**
     * Runs a function as a {@link Transaction} over any shards, commits it, and returns the function's result. After a
     * conflict the function runs again, on the event loop, so it must not block and should have no other effects. If it
     * fails although its reads were consistent, nothing is written and its exception is passed on.
     *
     * @param options only the timeout is allowed. It applies to each request, and no new attempt begins after it
     */
    default <T> CompletableFuture<T> transact(
            Function<Transaction, ? extends CompletionStage<T>> function, WriteOptions options) {
        return unwrap().transact(function, options);
    }

    /** Applies a batch atomically, on any shards. The result's revision is that of its shard. */
    default CompletableFuture<BatchResult> transact(Batch batch) {
        return transact(batch, WriteOptions.defaults());
    }

    /** Applies a batch atomically, on any shards. Of the options only the timeout is allowed. */
    default CompletableFuture<BatchResult> transact(Batch batch, WriteOptions options) {
        return unwrap().transact(batch, options);
    }

    /** Applies a batch atomically, on any shards, if the token still holds its lock. Otherwise fails with LOCK_LOST. */
    default CompletableFuture<BatchResult> transact(Batch batch, FencingToken guard, WriteOptions options) {
        return unwrap().transact(batch, guard, options);
    }

    /**
     * Begins a transaction that the caller commits, and repeats after a conflict. The timeout applies to each request.
     */
    default Transaction begin(Duration timeout) {
        return unwrap().begin(timeout);
    }

    /** Starts a watch. It reports every change that begins after the future has completed. */
    default CompletableFuture<Watch> watch(WatchRequest request) {
        return unwrap().watch(request);
    }

    /** Returns the interface for earlier values of keys. */
    default ClusterHistory history() {
        return unwrap().history();
    }

    /** Returns the interface for leases. */
    default Leases leases() {
        return unwrap().leases();
    }

    /** Returns when a key expires; empty if it does not exist. Only the timeout of the options is used. */
    default CompletableFuture<Optional<KeyExpiry>> expiry(Bytes key, ReadOptions options) {
        return unwrap().expiry(key, options);
    }

    /**
     * Gives a key the TTL or lease of the options, or removes the one it has if they name none. The value stays.
     * Returns false if the key does not exist, or has no expiry to remove. Takes no idempotency key.
     */
    default CompletableFuture<Boolean> setExpiry(Bytes key, WriteOptions options) {
        return unwrap().setExpiry(key, options);
    }

    /**
     * Acquires the lock with this name, which is a key. Waiters are served in order. Fails with KEY_EXISTS, up to a
     * second after the options' limit for waiting has passed. Cancelling the future stops the wait.
     */
    default CompletableFuture<DistributedLock> lock(Bytes name, LockOptions options) {
        return unwrap().lock(name, options);
    }

    /** Returns the election with this name, which is a key. */
    default Election election(Bytes name) {
        return new Election(this, name);
    }

    /**
     * Deletes the keys that a scan finds, and returns their number. Not atomic: a key that exists throughout is
     * deleted, but one that is written meanwhile may survive. After a failure some keys may be deleted; call it again.
     * Without a limit, the shards delete the keys themselves. {@link Transaction#deleteAll} is atomic.
     * {@link BulkDeletion} also tells whether it can be undone.
     */
    default CompletableFuture<Long> deleteAll(ScanRequest keys) {
        return RangeOperations.deleteByScan(this, keys);
    }

    /** Deletes the keys with a prefix that is not empty. See {@link #deleteAll}. */
    default CompletableFuture<Long> deletePrefix(Bytes prefix) {
        LimitChecks.checkKeyLength(prefix.size());
        return deleteAll(ScanRequest.prefix(prefix));
    }

    /**
     * Counts the keys that a scan would return. A key that is created or deleted meanwhile may or may not count;
     * {@link Snapshot#count} is exact. The shards count, and no key is transferred.
     */
    default CompletableFuture<Long> count(ScanRequest keys) {
        return RangeOperations.countByScan(this, keys);
    }

    /** See {@link #snapshot(Collection, Duration)}. */
    default CompletableFuture<AsyncSnapshot> snapshot(String... prefixes) {
        return snapshot(Arrays.stream(prefixes).map(Bytes::ofText).toList(), Calls.DEFAULT_TIMEOUT);
    }

    /**
     * Opens a snapshot, which the caller must close. Fails with OPERATION_UNSUPPORTED if the keys keep changing on more
     * than 64 shards.
     *
     * @param prefixes 1 to 64 prefixes that the user may read; an empty one stands for all keys
     * @param timeout applies to each request of the opening and to gets, and no new attempt to open begins after it
     */
    default CompletableFuture<AsyncSnapshot> snapshot(Collection<Bytes> prefixes, Duration timeout) {
        return unwrap().snapshot(prefixes, timeout);
    }

    /**
     * Returns the snapshot with an {@linkplain AsyncSnapshot#id id}, which any client of the cluster may have opened.
     * The result is {@linkplain AsyncSnapshot#detach detached}. Fails with CURSOR_INVALID.
     */
    default CompletableFuture<AsyncSnapshot> joinSnapshot(String id, Duration timeout) {
        return unwrap().joinSnapshot(id, timeout);
    }

    /**
     * Returns the client from {@link #connect} behind this one. A wrapper overrides this to offer transactions,
     * watches, history, leases and locks, which then bypass it.
     *
     * @throws UnsupportedOperationException if there is none
     */
    default RingKvClient unwrap() {
        throw new UnsupportedOperationException(getClass().getName() + " does not override RingKvClient.unwrap");
    }

    /** Starts a scan over the shards that can hold its keys. Nothing is sent until the first page is requested. */
    ScanCursor scan(ScanRequest request);

    /** Returns the client's current shard map. Waits up to 5 s for the first one. */
    CompletableFuture<ShardMap> shardMap();

    /** Locates a key in the client's current shard map. Waits up to 5 s for the first map. */
    CompletableFuture<KeyLocation> locate(Bytes key);

    /** See {@link #locate(Bytes)}. */
    default CompletableFuture<KeyLocation> locate(String key) {
        return locate(Bytes.ofText(key));
    }

    /** See {@link #locate(Bytes)}. */
    default CompletableFuture<KeyLocation> locate(byte[] key) {
        return locate(Bytes.copyOf(key));
    }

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
