package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs a transaction until it commits. Each attempt runs the caller's function again, because resending its writes would
 * lose updates. An attempt with an unknown outcome is never repeated. One step at a time, on any thread.
 */
final class TransactionRetries {
    /** After this many conflicts, a read-only transaction locks its keys before it reads them. */
    private static final int OPTIMISTIC_ATTEMPTS = 3;

    private static final long BACKOFF_MAX_MILLIS = 200;
    private static final int DOUBLINGS_MAX = 7;

    /** How one run of the function ended. */
    private record Run<T>(T result, @Nullable Throwable failure) {}

    private final Calls calls;
    private final Duration timeout;
    private final long startedNanos;
    private int attempts;
    private Set<Bytes> lockedKeys = Set.of();
    private @Nullable Commit locks;

    TransactionRetries(Calls calls, WriteOptions options) {
        if (options.idempotencyKey().isPresent() || options.expiry().isPresent()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A transaction takes no idempotency key, TTL or lease in its options");
        }
        calls.core().checkOpen();
        this.calls = calls;
        this.timeout = options.timeout();
        this.startedNanos = calls.nanos();
    }

    <T> CompletableFuture<T> run(Function<Transaction, ? extends CompletionStage<T>> function) {
        Transaction transaction = new Transaction(calls, timeout);
        return Calls.done(transaction)
                .thenCompose(function)
                .handle(Run<T>::new)
                .thenCompose(ended -> ended.failure == null
                        ? commit(transaction).thenCompose(done -> done ? Calls.done(ended.result) : run(function))
                        : retriesAfter(transaction, ended.failure)
                                .thenCompose(again -> again
                                        ? run(function)
                                        : CompletableFuture.failedFuture(Calls.cause(ended.failure))));
    }

    <T extends @Nullable Object> T runBlocking(Function<BlockingTransaction, T> function) {
        while (true) {
            Transaction transaction = new Transaction(calls, timeout);
            T result;
            try {
                result = function.apply(transaction.blocking());
            } catch (RuntimeException e) {
                if (BlockingRingKvClient.await(retriesAfter(transaction, e), ErrorCode.UNAVAILABLE)) {
                    continue;
                }
                throw e;
            }
            if (BlockingRingKvClient.await(commit(transaction), ErrorCode.OUTCOME_UNKNOWN)) {
                return result;
            }
        }
    }

    /** Applies a batch, whose conditions the shards evaluate under their locks. */
    CompletableFuture<BatchResult> run(List<TxnCheck> guards, List<TxnWrite> writes) {
        return Commit.run(calls, guards, writes, timeout).thenCompose(outcome -> {
            RingKvException failure = outcome.failure();
            if (failure == null) {
                return Calls.done(new BatchResult(
                        outcome.shard(), true, outcome.revision(), Optional.empty(), OptionalInt.empty()));
            }
            if (failure.family() == ErrorFamily.CONDITION_FAILED
                    && failure.code() != ErrorCode.LOCK_LOST
                    && !outcome.isRetryable()) {
                return Calls.done(new BatchResult(
                        outcome.shard(), false, 0, Optional.of(failure.code()), OptionalInt.of(outcome.failedIndex())));
            }
            return backOff(failure, outcome.isRetryable()).thenCompose(over -> run(guards, writes));
        });
    }

    /** Completes with true if the transaction has committed, and with false when the next attempt may begin. */
    private CompletableFuture<Boolean> commit(Transaction transaction) {
        Commit held = locks;
        boolean isCovered = transaction.isReadOnly() && lockedKeys.containsAll(transaction.keysRead());
        locks = null;
        CompletableFuture<Commit.Outcome> attempt = held == null
                ? transaction.attempt()
                : isCovered ? confirm(held, transaction) : held.abort().thenCompose(unlocked -> transaction.attempt());
        return attempt.thenCompose(outcome -> {
            RingKvException failure = outcome.failure();
            return failure == null
                    ? Calls.done(true)
                    : backOff(failure, outcome.isRetryable())
                            .thenCompose(over -> lockIfDue(transaction))
                            .thenApply(ready -> false);
        });
    }

    /** A slow function always outlasts its locks, but its reads may still be valid. */
    private static CompletableFuture<Commit.Outcome> confirm(Commit held, Transaction transaction) {
        return held.decide()
                .thenCompose(outcome -> outcome.failure() == null ? Calls.done(outcome) : transaction.attempt());
    }

    /** Whether to run the function again after it failed: inconsistent reads may have made it fail. */
    private CompletableFuture<Boolean> retriesAfter(Transaction transaction, Throwable failure) {
        Commit held = locks;
        locks = null;
        CompletableFuture<Boolean> valid = Calls.isTransient(failure) ? Calls.done(true) : transaction.validate();
        return valid.whenComplete((consistent, unreadable) -> {
                    if (held != null) {
                        var unused = held.abort();
                    }
                })
                .thenCompose(consistent -> consistent
                        ? Calls.done(false)
                        : backOff(
                                new RingKvException(
                                        ErrorCode.TXN_CONFLICT, "A key changed while the transaction was reading"),
                                true));
    }

    private CompletableFuture<Boolean> backOff(RingKvException failure, boolean retryable) {
        attempts++;
        if (!retryable) {
            throw failure;
        }
        if (calls.nanos() - startedNanos >= timeout.toNanos()) {
            throw failure.code() != ErrorCode.TXN_CONFLICT
                    ? failure
                    : RingKvException.builder(ErrorCode.TXN_CONFLICT)
                            .sentence("All " + attempts + " attempts within " + timeout.toMillis()
                                    + " ms conflicted with other clients")
                            .advice("Use a longer timeout, or let fewer clients change these keys at the same time")
                            .build();
        }
        return calls.pause(Math.min(BACKOFF_MAX_MILLIS, 2L << Math.min(attempts, DOUBLINGS_MAX)));
    }

    private CompletableFuture<?> lockIfDue(Transaction failed) {
        if (attempts < OPTIMISTIC_ATTEMPTS
                || !failed.isReadOnly()
                || failed.keysRead().isEmpty()) {
            return Calls.done(true);
        }
        lockedKeys = failed.keysRead();
        return Commit.lock(calls, lockedKeys, timeout).thenAccept(taken -> locks = taken.orElse(null));
    }
}
