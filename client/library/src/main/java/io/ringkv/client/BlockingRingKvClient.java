package io.ringkv.client;

import io.ringkv.client.operation.ShardCalls;
import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A blocking view of a {@link RingKvClient}. Each method returns the result of the asynchronous method of the same
 * name, or throws a copy of its {@link RingKvException} that has the caller's stack trace. Thread-safe; concurrent
 * requests are batched.
 *
 * <p>On the event loop of any client, such as in a dependent stage of a future, a method throws
 * {@link IllegalStateException} and sends nothing. A thread that is interrupted while waiting keeps its interrupt flag
 * and gets an exception. The operation continues, so the outcome of a write is then unknown.
 */
public final class BlockingRingKvClient implements AutoCloseable {

    private final RingKvClient client;

    /** Creates a view of the client. Closing either closes both. */
    public BlockingRingKvClient(RingKvClient client) {
        this.client = client;
    }

    /** Creates a client like {@link RingKvClient#connect(ClientOptions)}. */
    public static BlockingRingKvClient connect(ClientOptions options) {
        return RingKvClient.connect(options).blocking();
    }

    /** Creates a client like {@link RingKvClient#connect(String)}. */
    public static BlockingRingKvClient connect(String endpoints) {
        return RingKvClient.connect(endpoints).blocking();
    }

    /** Returns the asynchronous client of which this is a view. */
    public RingKvClient async() {
        return client;
    }

    /** Reads a key with linearizable consistency. */
    public GetResult get(Bytes key) {
        return await(mayBlock().get(key), ErrorCode.UNAVAILABLE);
    }

    /** Reads a key. */
    public GetResult get(Bytes key, ReadOptions options) {
        return await(mayBlock().get(key, options), ErrorCode.UNAVAILABLE);
    }

    /** See {@link #get(Bytes)}. */
    public GetResult get(String key) {
        return get(Bytes.ofText(key));
    }

    /** See {@link #get(Bytes, ReadOptions)}. */
    public GetResult get(String key, ReadOptions options) {
        return get(Bytes.ofText(key), options);
    }

    /** See {@link #get(Bytes)}. */
    public GetResult get(byte[] key) {
        return get(Bytes.copyOf(key));
    }

    /** See {@link #get(Bytes, ReadOptions)}. */
    public GetResult get(byte[] key, ReadOptions options) {
        return get(Bytes.copyOf(key), options);
    }

    /** Reads several keys from any shards. Each key is read with linearizable consistency. */
    public MultiGetResult multiGet(Collection<Bytes> keys) {
        return await(mayBlock().multiGet(keys), ErrorCode.UNAVAILABLE);
    }

    /** Reads several keys from any shards. */
    public MultiGetResult multiGet(Collection<Bytes> keys, ReadOptions options) {
        return await(mayBlock().multiGet(keys, options), ErrorCode.UNAVAILABLE);
    }

    /** See {@link #multiGet(Collection)}. */
    public MultiGetResult multiGet(String... keys) {
        return multiGet(Arrays.stream(keys).map(Bytes::ofText).toList());
    }

    /** See {@link #multiGet(Collection)}. */
    public MultiGetResult multiGet(byte[]... keys) {
        return multiGet(Arrays.stream(keys).map(Bytes::copyOf).toList());
    }

    /** Sets the value of a key, whether it exists or not. */
    public PutResult put(Bytes key, Bytes value) {
        return await(mayBlock().put(key, value), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Sets the value of a key, whether it exists or not. */
    public PutResult put(Bytes key, Bytes value, WriteOptions options) {
        return await(mayBlock().put(key, value, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    public PutResult put(String key, String value) {
        return put(Bytes.ofText(key), Bytes.ofText(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    public PutResult put(String key, String value, WriteOptions options) {
        return put(Bytes.ofText(key), Bytes.ofText(value), options);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    public PutResult put(String key, byte[] value) {
        return put(Bytes.ofText(key), Bytes.copyOf(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    public PutResult put(String key, byte[] value, WriteOptions options) {
        return put(Bytes.ofText(key), Bytes.copyOf(value), options);
    }

    /** See {@link #put(Bytes, Bytes)}. */
    public PutResult put(byte[] key, byte[] value) {
        return put(Bytes.copyOf(key), Bytes.copyOf(value));
    }

    /** See {@link #put(Bytes, Bytes, WriteOptions)}. */
    public PutResult put(byte[] key, byte[] value, WriteOptions options) {
        return put(Bytes.copyOf(key), Bytes.copyOf(value), options);
    }

    /** Removes a key. A missing key is not an error. */
    public DeleteResult delete(Bytes key) {
        return await(mayBlock().delete(key), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key. A missing key is not an error. */
    public DeleteResult delete(Bytes key, WriteOptions options) {
        return await(mayBlock().delete(key, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** See {@link #delete(Bytes)}. */
    public DeleteResult delete(String key) {
        return delete(Bytes.ofText(key));
    }

    /** See {@link #delete(Bytes, WriteOptions)}. */
    public DeleteResult delete(String key, WriteOptions options) {
        return delete(Bytes.ofText(key), options);
    }

    /** See {@link #delete(Bytes)}. */
    public DeleteResult delete(byte[] key) {
        return delete(Bytes.copyOf(key));
    }

    /** See {@link #delete(Bytes, WriteOptions)}. */
    public DeleteResult delete(byte[] key, WriteOptions options) {
        return delete(Bytes.copyOf(key), options);
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndSet(Bytes key, Expectation expectation, Bytes value) {
        return await(mayBlock().compareAndSet(key, expectation, value), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndSet(Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        return await(mayBlock().compareAndSet(key, expectation, value, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    public CompareAndSetResult compareAndSet(String key, Expectation expectation, String value) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.ofText(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    public CompareAndSetResult compareAndSet(String key, Expectation expectation, String value, WriteOptions options) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.ofText(value), options);
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    public CompareAndSetResult compareAndSet(String key, Expectation expectation, byte[] value) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.copyOf(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    public CompareAndSetResult compareAndSet(String key, Expectation expectation, byte[] value, WriteOptions options) {
        return compareAndSet(Bytes.ofText(key), expectation, Bytes.copyOf(value), options);
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes)}. */
    public CompareAndSetResult compareAndSet(byte[] key, Expectation expectation, byte[] value) {
        return compareAndSet(Bytes.copyOf(key), expectation, Bytes.copyOf(value));
    }

    /** See {@link #compareAndSet(Bytes, Expectation, Bytes, WriteOptions)}. */
    public CompareAndSetResult compareAndSet(byte[] key, Expectation expectation, byte[] value, WriteOptions options) {
        return compareAndSet(Bytes.copyOf(key), expectation, Bytes.copyOf(value), options);
    }

    /** Removes a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndDelete(Bytes key, Expectation expectation) {
        return await(mayBlock().compareAndDelete(key, expectation), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndDelete(Bytes key, Expectation expectation, WriteOptions options) {
        return await(mayBlock().compareAndDelete(key, expectation, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation)}. */
    public CompareAndSetResult compareAndDelete(String key, Expectation expectation) {
        return compareAndDelete(Bytes.ofText(key), expectation);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation, WriteOptions)}. */
    public CompareAndSetResult compareAndDelete(String key, Expectation expectation, WriteOptions options) {
        return compareAndDelete(Bytes.ofText(key), expectation, options);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation)}. */
    public CompareAndSetResult compareAndDelete(byte[] key, Expectation expectation) {
        return compareAndDelete(Bytes.copyOf(key), expectation);
    }

    /** See {@link #compareAndDelete(Bytes, Expectation, WriteOptions)}. */
    public CompareAndSetResult compareAndDelete(byte[] key, Expectation expectation, WriteOptions options) {
        return compareAndDelete(Bytes.copyOf(key), expectation, options);
    }

    /** Adds to a 64-bit counter; a key that does not exist counts as 0. */
    public IncrementResult increment(Bytes key, long delta) {
        return await(mayBlock().increment(key, delta), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Adds to a 64-bit counter; a key that does not exist counts as 0. */
    public IncrementResult increment(Bytes key, long delta, WriteOptions options) {
        return await(mayBlock().increment(key, delta, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** See {@link #increment(Bytes, long)}. */
    public IncrementResult increment(String key, long delta) {
        return increment(Bytes.ofText(key), delta);
    }

    /** See {@link #increment(Bytes, long, WriteOptions)}. */
    public IncrementResult increment(String key, long delta, WriteOptions options) {
        return increment(Bytes.ofText(key), delta, options);
    }

    /** See {@link #increment(Bytes, long)}. */
    public IncrementResult increment(byte[] key, long delta) {
        return increment(Bytes.copyOf(key), delta);
    }

    /** See {@link #increment(Bytes, long, WriteOptions)}. */
    public IncrementResult increment(byte[] key, long delta, WriteOptions options) {
        return increment(Bytes.copyOf(key), delta, options);
    }

    /** Applies several writes to one shard atomically. */
    public BatchResult batch(Batch batch) {
        return await(mayBlock().batch(batch), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Applies several writes to one shard atomically. */
    public BatchResult batch(Batch batch, WriteOptions options) {
        return await(mayBlock().batch(batch, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Runs a function as a transaction, with the default timeout. See {@link #transact(Function, WriteOptions)}. */
    public <T extends @Nullable Object> T transact(Function<BlockingTransaction, T> function) {
        return transact(function, WriteOptions.defaults());
    }

    /** Like {@link RingKvClient#transact(Function, WriteOptions)}, but every attempt runs on the calling thread. */
    public <T extends @Nullable Object> T transact(Function<BlockingTransaction, T> function, WriteOptions options) {
        return new TransactionRetries((Calls) ShardCalls.of(mayBlock()), options).runBlocking(function);
    }

    /** Applies a batch atomically, on any shards. */
    public BatchResult transact(Batch batch) {
        return transact(batch, WriteOptions.defaults());
    }

    /** Applies a batch atomically, on any shards. */
    public BatchResult transact(Batch batch, WriteOptions options) {
        return await(mayBlock().transact(batch, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Applies a batch atomically, on any shards, if the token still holds its lock. Otherwise throws LOCK_LOST. */
    public BatchResult transact(Batch batch, FencingToken guard, WriteOptions options) {
        return await(mayBlock().transact(batch, guard, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Begins a transaction that the caller commits, and repeats after a conflict. */
    public BlockingTransaction begin(Duration timeout) {
        return client.begin(timeout).blocking();
    }

    /** Starts a watch, whose iterator blocks. */
    public Watch watch(WatchRequest request) {
        return awaitOrClose(mayBlock().watch(request), Watch::close);
    }

    /** Reads a key as it was at a revision of its shard. See {@link ClusterHistory#get}. */
    public Optional<KeyValue> getAt(Bytes key, long revision) {
        return await(mayBlock().history().get(key, revision), ErrorCode.UNAVAILABLE);
    }

    /** Returns up to {@code limit} of a key's retained changes, newest first. See {@link ClusterHistory#changes}. */
    public KeyHistory history(Bytes key, int limit) {
        return await(mayBlock().history().changes(key, limit), ErrorCode.UNAVAILABLE);
    }

    /** Grants a lease that the client renews until it is closed. See {@link Leases#open}. */
    public Lease openLease(Duration ttl) {
        return awaitOrClose(mayBlock().leases().open(ttl), Lease::close);
    }

    /** After an interrupt nobody else can close the result, which would send requests for ever. */
    private static <T> T awaitOrClose(CompletableFuture<T> opened, Consumer<T> close) {
        try {
            return await(opened, ErrorCode.UNAVAILABLE);
        } catch (RingKvException e) {
            var unused = opened.thenAccept(close);
            throw e;
        }
    }

    /** Returns when a key expires; empty if it does not exist. */
    public Optional<KeyExpiry> expiry(Bytes key) {
        return await(mayBlock().expiry(key, ReadOptions.defaults()), ErrorCode.UNAVAILABLE);
    }

    /** See {@link RingKvClient#setExpiry}. */
    public boolean setExpiry(Bytes key, WriteOptions options) {
        return await(mayBlock().setExpiry(key, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Waits for the lock with this name. */
    public DistributedLock lock(String name) {
        return lock(Bytes.ofText(name));
    }

    /** Waits for the lock with this name. */
    public DistributedLock lock(Bytes name) {
        return lock(name, LockOptions.defaults());
    }

    /** Acquires the lock with this name. An interrupt stops the wait. */
    public DistributedLock lock(Bytes name, LockOptions options) {
        CompletableFuture<DistributedLock> acquired = mayBlock().lock(name, options);
        try {
            return await(acquired, ErrorCode.UNAVAILABLE);
        } catch (RingKvException e) {
            if (!acquired.cancel(false)) {
                var unused = acquired.thenCompose(DistributedLock::release);
            }
            throw e;
        }
    }

    /** Deletes the keys that a scan finds, and returns their number. Not atomic. */
    public long deleteAll(ScanRequest keys) {
        return await(mayBlock().deleteAll(keys), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Deletes the keys with a prefix that is not empty, and returns their number. Not atomic. */
    public long deletePrefix(Bytes prefix) {
        return await(mayBlock().deletePrefix(prefix), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Counts the keys that a scan would return. See {@link RingKvClient#count}. */
    public long count(ScanRequest keys) {
        return await(mayBlock().count(keys), ErrorCode.UNAVAILABLE);
    }

    /** Opens a snapshot of the keys with these prefixes, which the caller must close. */
    public Snapshot snapshot(String... prefixes) {
        return awaitOrClose(mayBlock().snapshot(prefixes), AsyncSnapshot::close).blocking();
    }

    /** See {@link RingKvClient#snapshot(Collection, Duration)}. */
    public Snapshot snapshot(Collection<Bytes> prefixes, Duration timeout) {
        return awaitOrClose(mayBlock().snapshot(prefixes, timeout), AsyncSnapshot::close)
                .blocking();
    }

    /** Starts a scan over the shards that can hold its keys. */
    public Scan scan(ScanRequest request) {
        return new Scan(client.scan(request));
    }

    /** Returns the client's current shard map. Waits up to 5 s for the first one. */
    public ShardMap shardMap() {
        return await(mayBlock().shardMap(), ErrorCode.UNAVAILABLE);
    }

    /** Locates a key in the client's current shard map. Waits up to 5 s for the first map. */
    public KeyLocation locate(Bytes key) {
        return await(mayBlock().locate(key), ErrorCode.UNAVAILABLE);
    }

    /** See {@link #locate(Bytes)}. */
    public KeyLocation locate(String key) {
        return locate(Bytes.ofText(key));
    }

    /** See {@link #locate(Bytes)}. */
    public KeyLocation locate(byte[] key) {
        return locate(Bytes.copyOf(key));
    }

    /** Returns the status of the cluster. */
    public ClusterStatus status() {
        return await(mayBlock().status(), ErrorCode.UNAVAILABLE);
    }

    /** Returns the status of the cluster. Only the timeout of the options is used. */
    public ClusterStatus status(ReadOptions options) {
        return await(mayBlock().status(options), ErrorCode.UNAVAILABLE);
    }

    /** Returns a token for everything this client has written or read so far. */
    public SessionToken sessionToken() {
        return await(mayBlock().sessionToken(), ErrorCode.UNAVAILABLE);
    }

    /** Makes later SESSION reads at least as recent as the token. */
    public void joinSession(SessionToken token) {
        await(mayBlock().joinSession(token), ErrorCode.UNAVAILABLE);
    }

    /** Closes the asynchronous client, and with it all its views. See {@link RingKvClient#close}. */
    @Override
    public void close() {
        client.close();
    }

    /** Returns the client if this thread may wait for it. The check comes first, so a refused write is never sent. */
    private RingKvClient mayBlock() {
        CallbackThreads.checkMayBlock();
        return client;
    }

    /**
     * Waits for the future.
     *
     * @param ifInterrupted code of the exception if the thread is interrupted meanwhile
     */
    @SuppressWarnings("NullAway") // A future of Void completes with null despite its non-null type.
    static <T> T await(CompletableFuture<T> future, ErrorCode ifInterrupted) {
        try {
            return future.get();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RingKvException(ifInterrupted, "The thread was interrupted while waiting for the reply", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RingKvException exception) {
                throw exception.onThisThread();
            }
            throw new RingKvException(ErrorCode.INTERNAL, "The request failed with an unexpected error", e);
        }
    }
}
