package io.ringkv.gateway.kv;

import io.ringkv.client.Bytes;
import io.ringkv.common.limit.LimitChecks;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** One operation of a transaction. It declares what it reads, so that all steps' keys are read together. */
public final class Step<T> {
    private final List<Bytes> keys;
    private final Reads reads;
    private final Function<TransactionView, CompletableFuture<T>> action;
    private final boolean isRead;

    /**
     * @param keys the keys that it uses
     * @param reads what it needs to know of them
     * @param action runs again after a conflict, so it may change nothing but the view
     * @param isRead whether it is known to write nothing
     * @throws io.ringkv.common.error.RingKvException if a key is outside the limits
     */
    public Step(List<Bytes> keys, Reads reads, Function<TransactionView, CompletableFuture<T>> action, boolean isRead) {
        this.keys = List.copyOf(keys);
        this.keys.forEach(key -> LimitChecks.checkKeyLength(key.size()));
        this.reads = reads;
        this.action = action;
        this.isRead = isRead;
    }

    /** A step that may write. */
    public Step(List<Bytes> keys, Reads reads, Function<TransactionView, CompletableFuture<T>> action) {
        this(keys, reads, action, false);
    }

    public List<Bytes> keys() {
        return keys;
    }

    public Reads reads() {
        return reads;
    }

    public Function<TransactionView, CompletableFuture<T>> action() {
        return action;
    }

    public boolean isRead() {
        return isRead;
    }

    /** What is read of a key. */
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

    /** Returns a step that needs nothing but what it declares. */
    public static <T> Step<T> on(List<Bytes> keys, Reads reads, Function<TransactionView, T> action) {
        return new Step<>(keys, reads, action.andThen(CompletableFuture::completedFuture));
    }

    /** Returns a step on one key. */
    public static <T> Step<T> on(Bytes key, Reads reads, Function<TransactionView, T> action) {
        return on(List.of(key), reads, action);
    }

    /** Reads what the steps need, and runs them in order. */
    static <T> CompletableFuture<List<T>> runAll(List<Step<T>> steps, TransactionView view) {
        List<T> results = new ArrayList<>();
        CompletableFuture<?> done = read(steps, view);
        for (Step<T> step : steps) {
            done = done.thenCompose(earlier -> step.action.apply(view).thenAccept(results::add));
        }
        return done.thenApply(last -> {
            // The transaction may have waited for its keys, and has written nothing yet.
            view.requireCaller();
            return results;
        });
    }

    /** Runs a step that was not known in advance, after reading what is missing for it. */
    public CompletableFuture<T> run(TransactionView view) {
        return read(List.of(this), view).thenCompose(read -> action.apply(view));
    }

    private static <T> CompletableFuture<Void> read(List<Step<T>> steps, TransactionView view) {
        return view.read(keys(steps, Reads.VALUE), keys(steps, Reads.METADATA), keys(steps, Reads.EXPIRY));
    }

    private static <T> Set<Bytes> keys(List<Step<T>> steps, Reads atLeast) {
        Set<Bytes> keys = new LinkedHashSet<>();
        steps.stream().filter(step -> step.reads.includes(atLeast)).forEach(step -> keys.addAll(step.keys));
        return keys;
    }
}
