package io.ringkv.client;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.time.Backoff;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnWrite;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a transaction until it commits. Each attempt runs the caller's function again, because resending its writes
 * would lose updates. An attempt with an unknown outcome is never repeated. One step at a time, on any thread.
 *
 * <p>The first attempt is optimistic. After a conflict, the next one waits for its turn at all keys and ranges that the
 * attempts have used.
 */
final class TransactionRetries {
    /** After this many conflicts, a read-only transaction may check its reads through the logs. */
    private static final int UNLOGGED_ATTEMPTS = 3;

    /**
     * So many claims have only what the scans have read, which leaves the tail of a queue to its producers. The next
     * scan may end at another key and lose to a writer there, so later claims have the whole bounds.
     */
    private static final int NARROW_CLAIMS = 2;

    private static final long BACKOFF_MAX_MILLIS = 200;

    /** How one run of the function ended. */
    private record Run<T>(T result, @Nullable Throwable failure) {}

    private final Calls calls;
    private final Duration timeout;
    private final long startedNanos;
    private int attempts;
    private final Map<Bytes, Boolean> usedKeys = new HashMap<>();
    private final Set<Span> usedSpans = new HashSet<>();
    private KeyClaim claim;
    private long expectedMillis;

    TransactionRetries(Calls calls, WriteOptions options) {
        if (options.idempotencyKey().isPresent() || options.expiry().isPresent()) {
            throw new RingKvException(
                    ErrorCode.INVALID_ARGUMENT, "A transaction takes no idempotency key, TTL or lease in its options");
        }
        calls.core().checkOpen();
        this.calls = calls;
        this.claim = new KeyClaim(calls, true);
        this.timeout = options.timeout();
        this.startedNanos = calls.nanos();
    }

    <T> CompletableFuture<T> run(Function<Transaction, ? extends CompletionStage<T>> function) {
        Transaction transaction = new Transaction(calls, timeout, claim, attempts == 0);
        return Calls.done(transaction)
                .thenCompose(function)
                .handle(Run<T>::new)
                .thenCompose(ended -> ended.failure == null
                        ? commit(transaction).thenCompose(done -> done ? Calls.done(ended.result) : run(function))
                        : retriesAfter(transaction, ended.failure)
                                .thenCompose(again -> again
                                        ? run(function)
                                        : CompletableFuture.failedFuture(Futures.cause(ended.failure))));
    }

    <T extends @Nullable Object> T runBlocking(Function<BlockingTransaction, T> function) {
        while (true) {
            Transaction transaction = new Transaction(calls, timeout, claim, attempts == 0);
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
        return releasing(() -> Commit.run(calls, guards, List.of(), writes, null, timeout, claim))
                .thenCompose(outcome -> {
                    RingKvException failure = outcome.failure();
                    if (failure == null) {
                        return Calls.done(new BatchResult(
                                outcome.shard(), true, outcome.revision(), Optional.empty(), OptionalInt.empty()));
                    }
                    if (failure.family() == ErrorFamily.CONDITION_FAILED
                            && failure.code() != ErrorCode.LOCK_LOST
                            && !outcome.isRetryable()) {
                        return Calls.done(new BatchResult(
                                outcome.shard(),
                                false,
                                0,
                                Optional.of(failure.code()),
                                OptionalInt.of(outcome.failedIndex())));
                    }
                    Map<Bytes, Boolean> keys = new HashMap<>();
                    guards.forEach(guard -> keys.put(Bytes.wrap(guard.getKey().toByteArray()), false));
                    writes.forEach(write -> keys.put(
                            Bytes.wrap(TxnMessages.keyOf(write.getItem()).toByteArray()), true));
                    return prepareRetry(
                                    failure, outcome.isRetryable(), keys, Set.of(), TxnMessages.bytesOf(guards, writes))
                            .thenCompose(ready -> run(guards, writes));
                });
    }

    /** Completes with true if the transaction has committed, and with false when the next attempt may begin. */
    private CompletableFuture<Boolean> commit(Transaction transaction) {
        return releasing(() -> transaction.attempt(attempts >= UNLOGGED_ATTEMPTS))
                .thenCompose(outcome -> {
                    RingKvException failure = outcome.failure();
                    transaction.noteContention(failure != null && failure.code() == ErrorCode.TXN_CONFLICT);
                    return failure == null
                            ? Calls.done(true)
                            : prepareRetry(
                                            failure,
                                            outcome.isRetryable(),
                                            transaction.keys(),
                                            transaction.spans(attempts >= NARROW_CLAIMS),
                                            transaction.writtenBytes())
                                    .thenApply(ready -> false);
                });
    }

    /** Whether to run the function again after it failed: inconsistent reads may have made it fail. */
    private CompletableFuture<Boolean> retriesAfter(Transaction transaction, Throwable failure) {
        return releasing(() -> Calls.isTransient(failure)
                                || (Calls.codeOf(failure) == ErrorCode.TXN_TOO_LARGE
                                        && !transaction.spans(false).isEmpty())
                        ? Calls.done(true)
                        : transaction.validate(attempts >= UNLOGGED_ATTEMPTS))
                .thenCompose(consistent -> consistent
                        ? Calls.done(false)
                        : prepareRetry(
                                        new RingKvException(
                                                ErrorCode.TXN_CONFLICT,
                                                "A key changed while the transaction was reading"),
                                        true,
                                        transaction.keys(),
                                        transaction.spans(attempts >= NARROW_CLAIMS),
                                        0)
                                .thenApply(ready -> true));
    }

    /** Runs the last step of an attempt, and then releases its claim. */
    private <T> CompletableFuture<T> releasing(Supplier<CompletableFuture<T>> step) {
        KeyClaim held = claim;
        return Calls.done(step).thenCompose(Supplier::get).whenComplete((result, failure) -> held.release());
    }

    /** Completes when the next attempt may begin, or fails if there is to be none. */
    private CompletableFuture<?> prepareRetry(
            RingKvException failure, boolean retryable, Map<Bytes, Boolean> keys, Set<Span> spans, long bytes) {
        if (!retryable) {
            throw failure;
        }
        if (++attempts == 1) {
            expectedMillis =
                    2 * TimeUnit.NANOSECONDS.toMillis(calls.nanos() - startedNanos) + Commit.transferMillis(bytes);
        }
        if (usedKeys.size() + keys.size() > Limits.MAX_TXN_OPERATIONS) {
            usedKeys.keySet().retainAll(keys.keySet());
        }
        if (usedSpans.size() + spans.size() > Limits.MAX_SPANS) {
            usedSpans.clear();
        }
        usedSpans.addAll(spans);
        keys.forEach((key, written) -> usedKeys.merge(key, written, Boolean::logicalOr));
        claim = new KeyClaim(calls, true);
        // A claim rules out most conflicts. The others come from outages and splits, and need time to pass.
        boolean pauses = attempts > UNLOGGED_ATTEMPTS || failure.code() != ErrorCode.TXN_CONFLICT;
        long holdMillis = attempts * KeyClaim.HOLD_MILLIS + expectedMillis;
        return (pauses ? calls.pause(Backoff.delay(2, BACKOFF_MAX_MILLIS, attempts)) : Calls.done(true))
                .thenCompose(over -> claim.acquire(usedKeys, usedSpans, holdMillis, timeLeft(failure)))
                .thenApply(claimed -> timeLeft(failure));
    }

    /** Returns the rest of the timeout, or gives up with the last failure. */
    private Duration timeLeft(RingKvException failure) {
        Duration left = timeout.minusNanos(calls.nanos() - startedNanos);
        if (left.toMillis() > 0) {
            return left;
        }
        claim.release();
        throw failure.code() != ErrorCode.TXN_CONFLICT
                ? failure
                : RingKvException.builder(ErrorCode.TXN_CONFLICT)
                        .sentence("All " + attempts + " attempts within " + timeout.toMillis()
                                + " ms conflicted with other clients")
                        .advice("Use a longer timeout, or let fewer clients change these keys at the same time")
                        .build();
    }
}
