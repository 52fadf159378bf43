package io.ringkv.gateway.kv;

import io.ringkv.client.Bytes;
import io.ringkv.common.limit.LimitChecks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One operation of a transaction. It declares what it reads, so that all steps' keys are read together.
 *
 * @param keys the keys that it uses
 * @param reads what it needs to know of them
 * @param action runs again after a conflict, so it may change nothing but the view
 */
public record Step<T>(List<Bytes> keys, Reads reads, Function<TransactionView, CompletableFuture<T>> action) {
    /** What is read of a key.  */
    public enum Reads {
        NOTHING,
        METADATA,
        VALUE,
        EXPIRY,
        EVERYTHING;

        boolean includes(Reads part) {
            return this == part || this == EVERYTHING || (part == METADATA && this != NOTHING);
        }
    }

    /** @throws io.ringkv.common.error.RingKvException if a key is outside the limits */
    public Step {
        keys = List.copyOf(keys);
        keys.forEach(key -> LimitChecks.checkKeyLength(key.size()));
    }

    /** Returns a step that needs nothing but what it declares. */
    public static <T> Step<T> on(List<Bytes> keys, Reads reads, Function<TransactionView, T> action) {
        return new Step<>(keys, reads, action.andThen(CompletableFuture::completedFuture));
    }

    /** Returns a step on one key. */
    public static <T> Step<T> on(Bytes key, Reads reads, Function<TransactionView, T> action) {
        return on(List.of(key), reads, action);
    }
}
