package io.ringkv.gateway.kv;

import io.ringkv.client.Batch;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.Transaction;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import org.jspecify.annotations.Nullable;

/**
 * A change of one key.
 *
 * @param kind what it does
 * @param key the key
 * @param value the new value of a PUT
 * @param delta what an INCREMENT adds
 * @param expectation the condition of a PUT or DELETE; null for none
 * @param expiry the TTL or lease of a PUT outside a batch; null for none
 */
public record Write(
        Kind kind,
        Bytes key,
        Bytes value,
        long delta,
        @Nullable Expectation expectation,
        @Nullable Expiry expiry) {

    /** What a write does. */
    public enum Kind {
        PUT,
        DELETE,
        INCREMENT
    }

    /** @throws RingKvException if the key or the value is outside the limits */
    public Write {
        LimitChecks.checkKeyLength(key.size());
        LimitChecks.checkValueLength(value.size());
    }

    /** Sets a value. */
    public static Write put(Bytes key, Bytes value) {
        return new Write(Kind.PUT, key, value, 0, null, null);
    }

    /** Removes a key. */
    public static Write delete(Bytes key) {
        return new Write(Kind.DELETE, key, Bytes.empty(), 0, null, null);
    }

    /** Adds to a counter. */
    public static Write increment(Bytes key, long delta) {
        return new Write(Kind.INCREMENT, key, Bytes.empty(), delta, null, null);
    }

    /** Returns a copy of a PUT or DELETE with this condition. */
    public Write expecting(@Nullable Expectation condition) {
        return new Write(kind, key, value, delta, condition, expiry);
    }

    /** Returns a copy of a PUT with this TTL or lease. */
    public Write expiring(@Nullable Expiry changed) {
        return new Write(kind, key, value, delta, expectation, changed);
    }

    void addTo(Batch.Builder batch) {
        var unused = switch (kind) {
            case PUT -> expectation == null ? batch.put(key, value) : batch.compareAndSet(key, expectation, value);
            case DELETE -> expectation == null ? batch.delete(key) : batch.compareAndDelete(key, expectation);
            case INCREMENT -> batch.increment(key, delta);
        };
    }

    /** Adds a PUT or DELETE, without its condition. */
    void addTo(Transaction transaction) {
        if (kind == Kind.DELETE) {
            transaction.delete(key);
        } else if (expiry == null) {
            transaction.put(key, value);
        } else {
            transaction.put(key, value, expiry);
        }
    }
}
