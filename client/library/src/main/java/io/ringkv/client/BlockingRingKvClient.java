package io.ringkv.client;

import io.ringkv.client.wiring.CallbackThreads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClusterStatus;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * A blocking view of a {@link RingKvClient}. Each method returns the result of the asynchronous method of the same
 * name, or throws a copy of its {@link RingKvException} that has the caller's stack trace. Thread-safe; concurrent
 * requests are batched.
 *
 * <p>On the event loop of any client, such as in a dependent stage of a future, a method throws
 * {@link IllegalStateException} and sends nothing. A thread that is interrupted while waiting keeps its interrupt flag
 * and gets an exception. The operation continues, so the outcome of a write is then unknown.
 */
public final class BlockingRingKvClient {

    private final RingKvClient client;

    /** Creates a view of the client. The caller remains responsible for closing the client. */
    public BlockingRingKvClient(RingKvClient client) {
        this.client = client;
    }

    /** Reads a key with linearizable consistency. */
    public GetResult get(Bytes key) {
        return await(mayBlock().get(key), ErrorCode.UNAVAILABLE);
    }

    /** Reads a key. */
    public GetResult get(Bytes key, ReadOptions options) {
        return await(mayBlock().get(key, options), ErrorCode.UNAVAILABLE);
    }

    /** Reads several keys from any shards. Each key is read with linearizable consistency. */
    public MultiGetResult multiGet(Collection<Bytes> keys) {
        return await(mayBlock().multiGet(keys), ErrorCode.UNAVAILABLE);
    }

    /** Reads several keys from any shards. */
    public MultiGetResult multiGet(Collection<Bytes> keys, ReadOptions options) {
        return await(mayBlock().multiGet(keys, options), ErrorCode.UNAVAILABLE);
    }

    /** Sets the value of a key, whether it exists or not. */
    public PutResult put(Bytes key, Bytes value) {
        return await(mayBlock().put(key, value), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Sets the value of a key, whether it exists or not. */
    public PutResult put(Bytes key, Bytes value, WriteOptions options) {
        return await(mayBlock().put(key, value, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key. A missing key is not an error. */
    public DeleteResult delete(Bytes key) {
        return await(mayBlock().delete(key), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key. A missing key is not an error. */
    public DeleteResult delete(Bytes key, WriteOptions options) {
        return await(mayBlock().delete(key, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndSet(Bytes key, Expectation expectation, Bytes value) {
        return await(mayBlock().compareAndSet(key, expectation, value), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Sets the value of a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndSet(Bytes key, Expectation expectation, Bytes value, WriteOptions options) {
        return await(mayBlock().compareAndSet(key, expectation, value, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndDelete(Bytes key, Expectation expectation) {
        return await(mayBlock().compareAndDelete(key, expectation), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Removes a key if the expectation holds when it is applied. */
    public CompareAndSetResult compareAndDelete(Bytes key, Expectation expectation, WriteOptions options) {
        return await(mayBlock().compareAndDelete(key, expectation, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Adds to a 64-bit counter; a key that does not exist counts as 0. */
    public IncrementResult increment(Bytes key, long delta) {
        return await(mayBlock().increment(key, delta), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Adds to a 64-bit counter; a key that does not exist counts as 0. */
    public IncrementResult increment(Bytes key, long delta, WriteOptions options) {
        return await(mayBlock().increment(key, delta, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Applies several writes to one shard atomically. */
    public BatchResult batch(Batch batch) {
        return await(mayBlock().batch(batch), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Applies several writes to one shard atomically. */
    public BatchResult batch(Batch batch, WriteOptions options) {
        return await(mayBlock().batch(batch, options), ErrorCode.OUTCOME_UNKNOWN);
    }

    /** Starts a scan over all shards, in key order. */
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
