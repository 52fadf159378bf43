package io.ringkv.gateway.kv;

import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Transaction;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A {@link Transaction} whose keys have been read in advance, so that its {@link Step}s need not wait. */
public final class TransactionView {
    /** The most bytes of values that a transaction reads, and that it returns. */
    private static final int READ_BYTES_MAX = 8 << 20;

    private final Transaction transaction;
    private final Reservation memory;
    private final Map<Bytes, Duration> remaining = new HashMap<>();
    private long returnedBytes;

    private TransactionView(Transaction transaction, Reservation memory) {
        this.transaction = transaction;
        this.memory = memory;
    }

    /** Reads what the steps need, and runs them in order. */
    static <T> CompletableFuture<List<T>> run(Transaction transaction, List<Step<T>> steps, Reservation memory) {
        TransactionView view = new TransactionView(transaction, memory);
        Set<Bytes> values = keys(steps, Step.Reads.VALUE);
        List<Bytes> metadata = keys(steps, Step.Reads.METADATA).stream()
                .filter(key -> !values.contains(key))
                .toList();
        return CompletableFuture.allOf(transaction.getStored(values, READ_BYTES_MAX), transaction.getMetadata(metadata))
                .thenCompose(read -> CompletableFuture.allOf(keys(steps, Step.Reads.EXPIRY).stream()
                        .filter(view::exists)
                        .map(view::readExpiry)
                        .toArray(CompletableFuture<?>[]::new)))
                .thenApply(read ->
                        steps.stream().map(step -> step.action().apply(view)).toList());
    }

    private static <T> Set<Bytes> keys(List<Step<T>> steps, Step.Reads atLeast) {
        return steps.stream()
                .filter(step -> step.reads().compareTo(atLeast) >= 0)
                .flatMap(step -> step.keys().stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    private CompletableFuture<Void> readExpiry(Bytes key) {
        return transaction
                .expiry(key)
                .thenAccept(expiry -> expiry.flatMap(KeyExpiry::remaining).ifPresent(left -> remaining.put(key, left)));
    }

    /** The result of a call that has found its key already read. */
    private static <T> T now(CompletableFuture<T> call) {
        try {
            return call.join();
        } catch (CompletionException e) {
            throw Failures.of(e);
        }
    }

    /** Needs METADATA. */
    public boolean exists(Bytes key) {
        return now(transaction.getEntry(key, false)).isPresent();
    }

    /** The key with its revisions; empty if it is absent or this transaction has written it. Needs METADATA. */
    public Optional<KeyValue> stored(Bytes key) {
        return now(transaction.getEntry(key, false)).filter(entry -> entry.version() != 0);
    }

    /** Returns the value for a reply, and reserves memory for it. Needs VALUE. */
    public Optional<Bytes> get(Bytes key) {
        Optional<Bytes> value = now(transaction.get(key));
        returnedBytes += value.map(Bytes::size).orElse(0);
        if (returnedBytes > READ_BYTES_MAX) {
            throw new RingKvException(
                    ErrorCode.FRAME_TOO_LARGE, "The values that are read exceed " + READ_BYTES_MAX + " bytes");
        }
        memory.need(returnedBytes);
        return value;
    }

    /** The time until the key expires; empty if it never does. Needs EXPIRY. */
    public Optional<Duration> remaining(Bytes key) {
        return Optional.ofNullable(remaining.get(key));
    }

    /** Sets the value and the expiry. */
    public void put(Bytes key, Bytes value, @Nullable Expiry expiry) {
        if (expiry == null) {
            transaction.put(key, value);
        } else {
            transaction.put(key, value, expiry);
        }
        remaining.compute(key, (same, former) -> expiry instanceof Expiry.Ttl ttl ? ttl.ttl() : null);
    }

    /** Sets only the value. */
    public void putKeepingExpiry(Bytes key, Bytes value) {
        transaction.putKeepingExpiry(key, value);
    }

    /** Sets only the expiry. Needs VALUE. */
    public void expire(Bytes key, @Nullable Expiry expiry) {
        now(transaction.get(key)).ifPresent(value -> put(key, value, expiry));
    }

    /** Removes the key. */
    public void delete(Bytes key) {
        transaction.delete(key);
        remaining.remove(key);
    }

    /** See {@link Transaction#increment}. Needs VALUE. */
    public long increment(Bytes key, long delta) {
        return now(transaction.increment(key, delta));
    }

    /** See {@link Transaction#check}. Needs VALUE for a condition on the value, and otherwise METADATA. */
    public void check(Bytes key, Expectation expectation) {
        now(transaction.check(key, expectation));
    }
}
