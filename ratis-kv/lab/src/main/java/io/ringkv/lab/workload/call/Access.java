package io.ringkv.lab.workload.call;

import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.Snapshot;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.testing.lab.history.Datum;
import io.ringkv.testing.lab.history.Function;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** The clients and options through which one caller reaches the store. Used by one thread; the clients are shared. */
public final class Access {
    private final RingKvClient client;
    private final RingKvClient reader;
    private final List<RingKvClient> all;
    private final Duration timeout;
    private final String endpoints;
    private final Consumer<WorkloadCall> secondCaller;

    /**
     * @param client its own client
     * @param reader a client that only reads; it is the last to learn of a new leader, because no write tells it
     * @param all the clients of all callers, and the one that only reads
     * @param timeout within which each operation must have its outcome
     * @param endpoints the addresses of the cluster, for workloads that use no client
     * @param secondCaller performs and records the operations of {@link #alongside}
     */
    public Access(
            RingKvClient client,
            RingKvClient reader,
            List<RingKvClient> all,
            Duration timeout,
            String endpoints,
            Consumer<WorkloadCall> secondCaller) {
        this.client = client;
        this.reader = reader;
        this.all = List.copyOf(all);
        this.timeout = timeout;
        this.endpoints = endpoints;
        this.secondCaller = secondCaller;
    }

    public RingKvClient client() {
        return client;
    }

    public RingKvClient reader() {
        return reader;
    }

    public Duration timeout() {
        return timeout;
    }

    public String endpoints() {
        return endpoints;
    }

    /** The blocking form of the client. */
    public BlockingRingKvClient blocking() {
        return client.blocking();
    }

    /** The shard of a key, as far as the client knows. */
    public ShardId shardOf(Bytes key) {
        return blocking().locate(key).shard().id();
    }

    /**
     * Performs an operation in the middle of the current one, through the next client. The history has it as an
     * operation of another process, with its own outcome, so its failure is not thrown.
     */
    public void alongside(WorkloadCall call) {
        secondCaller.accept(call);
    }

    /** Reads keys one after the other from a snapshot of them. */
    public List<Optional<Bytes>> readSnapshot(List<Bytes> keys) {
        try (Snapshot snapshot = blocking().snapshot(keys, timeout)) {
            return keys.stream().map(snapshot::get).toList();
        }
    }

    /** The options of a write. */
    public WriteOptions write() {
        return WriteOptions.defaults().withTimeout(timeout);
    }

    /** The options of a linearizable read. */
    public ReadOptions read() {
        return ReadOptions.defaults().withTimeout(timeout);
    }

    /**
     * The options of a session read that sees all that any caller has written or read so far, because it joins the
     * sessions of all clients. So it must be linearizable too, although any replica may answer it.
     */
    @SuppressWarnings("ReferenceEquality")
    public ReadOptions sessionRead() {
        for (RingKvClient other : all) {
            if (other != client) {
                client.blocking().joinSession(other.blocking().sessionToken());
            }
        }
        return read().withConsistency(Consistency.SESSION);
    }

    /**
     * Waits for a call of the client that has no blocking form. Returns the result, or throws the client's own
     * exception.
     */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RingKvException failure ? failure : e;
        }
    }

    /**
     * An operation that is about to be performed.
     *
     * @param function the kind of operation
     * @param key the key that it acts on
     * @param input the input
     * @param action performs it
     */
    public record WorkloadCall(Function function, String key, Datum input, Action action) {

        public WorkloadCall {
            Objects.requireNonNull(function, "function");
            Objects.requireNonNull(key, "key");
            Objects.requireNonNull(input, "input");
            Objects.requireNonNull(action, "action");
        }

        /** Talks to the store. Blocks; throws what the client throws. */
        @FunctionalInterface
        public interface Action {
            /**
             * Performs the operation once.
             *
             * @throws io.ringkv.common.error.RingKvException whose code says whether the operation may have been
             *     applied
             */
            Answer perform(Access access);
        }
    }
}
