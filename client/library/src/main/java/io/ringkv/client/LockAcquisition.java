package io.ringkv.client;

import io.ringkv.common.concurrent.Futures;
import io.ringkv.common.error.Effect;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Acquires a lock: waits for its turn, and then creates the key if it is absent. A queued waiter gets its lease while
 * it waits, so that a handover takes only two log entries, the release and the creation.
 */
final class LockAcquisition {
    private static final long RETRY_MILLIS = 500;
    private static final Duration POLL = Duration.ofSeconds(1);

    private final RingKvClient client;
    private final Calls calls;
    private final Bytes name;
    private final LockOptions options;
    private final LockTurns turns;
    private final long startedNanos;
    private final CompletableFuture<DistributedLock> result = new ClientFuture<>();

    // Only on the event loop.
    private @Nullable CompletableFuture<Lease> lease;
    private boolean isWaiting;

    LockAcquisition(RingKvClient client, Calls calls, Bytes name, LockOptions options) {
        LimitChecks.checkKeyLength(name.size());
        this.client = client;
        this.calls = calls;
        this.name = name;
        this.options = options;
        this.turns = new LockTurns(calls, name, options.timeout());
        this.startedNanos = calls.nanos();
    }

    CompletableFuture<DistributedLock> start() {
        var unused = calls.withMap(options.timeout(), _ -> {
                    attempt();
                    return result.whenComplete((lock, failure) -> turns.close(failure == null));
                })
                .whenComplete((lock, failure) -> {
                    if (failure != null) {
                        result.completeExceptionally(Futures.cause(failure));
                    }
                });
        return result;
    }

    private void attempt() {
        if (result.isDone()) {
            // The caller has given up, perhaps before the last request returned.
            turns.close(false);
            dropLease();
            return;
        }
        if (options.lease().isPresent() && !options.lease().get().isAlive()) {
            failed(leaseEnded());
            return;
        }
        var unused = Calls.done(waitMillis())
                .thenCompose(turns::await)
                .thenCompose(isTurn ->
                        isTurn && !result.isDone() ? freshLease().thenCompose(this::create) : Calls.done(false))
                .whenComplete((held, failure) -> {
                    if (failure != null) {
                        failed(failure);
                    } else if (!held) {
                        keepWaiting();
                    }
                });
    }

    private void keepWaiting() {
        if (waitMillis() == 0) {
            failed(RingKvException.builder(ErrorCode.KEY_EXISTS)
                    .sentence("Another client holds the lock " + name)
                    .advice("Wait longer, or read that key to see its holder")
                    .build());
            return;
        }
        isWaiting = true;
        if (!result.isDone()) {
            var unused = freshLease();
        }
        attempt();
    }

    /** A waiter outlasts outages, but a first attempt reports them. */
    private void failed(Throwable failure) {
        // This also frees a key whose creation has an unknown outcome.
        dropLease();
        boolean isRetryable = Calls.isTransient(failure)
                || (Calls.codeOf(failure) == ErrorCode.LEASE_ENDED
                        && options.lease().isEmpty());
        if (isWaiting && isRetryable && waitMillis() > 0) {
            var unused = calls.pause(RETRY_MILLIS).whenComplete((over, closed) -> attempt());
        } else {
            turns.close(false);
            result.completeExceptionally(Futures.cause(failure));
        }
    }

    /** Replaces a lease whose renewal is overdue, which would leave the holder little time. */
    private CompletableFuture<Lease> freshLease() {
        if (options.lease().isPresent()) {
            return Calls.done(options.lease().get());
        }
        if (lease != null
                && lease.isDone()
                && (lease.isCompletedExceptionally()
                        || lease.join().remaining().compareTo(options.ttl().dividedBy(2)) < 0)) {
            dropLease();
        }
        if (lease == null) {
            lease = client.leases().withTimeout(options.timeout()).open(options.ttl());
        }
        return lease;
    }

    private void dropLease() {
        if (lease != null) {
            var unused = lease.thenCompose(Lease::revoke);
            lease = null;
        }
    }

    private CompletableFuture<Boolean> create(Lease own) {
        return client.compareAndSet(
                        name,
                        Expectation.absent(),
                        options.value(),
                        WriteOptions.defaults().withTimeout(options.timeout()).withLease(own.id()))
                .thenApply(created -> {
                    if (created.applied()) {
                        hold(own, created.revision());
                    }
                    return created.applied();
                })
                .whenComplete((held, failure) -> {
                    if (failure != null
                            && options.lease().isPresent()
                            && Calls.codeOf(failure).effect() != Effect.NOT_APPLIED) {
                        own.stopRenewing();
                    }
                });
    }

    private void hold(Lease own, long revision) {
        if (!own.isAlive()) {
            throw leaseEnded();
        }
        DistributedLock lock =
                new DistributedLock(client, own, options.lease().isEmpty(), new FencingToken(name, revision));
        if (!result.complete(lock)) {
            var unused = lock.release();
        }
    }

    private RingKvException leaseEnded() {
        return new RingKvException(ErrorCode.LEASE_ENDED, "The lease ended before the lock " + name + " was acquired");
    }

    /** How long the next request may wait; 0 when the time is up. */
    private int waitMillis() {
        Duration left = options.maxWait()
                .map(limit -> limit.minusNanos(calls.nanos() - startedNanos))
                .orElse(POLL);
        return left.isNegative() ? 0 : (int) (left.compareTo(POLL) < 0 ? left.plusNanos(999_999) : POLL).toMillis();
    }
}
