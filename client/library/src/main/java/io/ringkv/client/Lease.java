package io.ringkv.client;

import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A lease that the client renews after each third of its TTL. It counts as lost one TTL after the last successful
 * renewal was <em>sent</em>, which is before the cluster lets it expire. Thread-safe.
 */
public final class Lease implements AutoCloseable {
    private static final int RENEWALS_PER_TTL = 3;
    private static final long RETRY_NANOS = 200_000_000;

    private final Calls calls;
    private final Leases leases;
    private final LeaseId id;
    private final Duration ttl;
    private final CompletableFuture<Boolean> ended = new ClientFuture<>();
    private volatile long renewedNanos;

    /** Identifies the timer of the next renewal. Only on the event loop. */
    private long latestTimer;

    private Lease(Calls calls, Leases leases, LeaseId id, Duration ttl, long sentNanos) {
        this.calls = calls;
        this.leases = leases;
        this.id = id;
        this.ttl = ttl;
        this.renewedNanos = sentNanos;
    }

    static Lease start(Calls calls, Leases leases, LeaseId id, Duration ttl, long sentNanos) {
        Lease lease = new Lease(calls, leases, id, ttl, sentNanos);
        calls.onLoop(lease.ended, () -> {
            lease.endWhenOverdue();
            lease.renewAfter(sentNanos);
        });
        return lease;
    }

    /** The id, with which keys are attached to it. */
    public LeaseId id() {
        return id;
    }

    /** The time for which each renewal extends it. */
    public Duration ttl() {
        return ttl;
    }

    /**
     * Whether it has certainly not expired. The process may be paused right after this check; see {@link FencingToken}.
     */
    public boolean isAlive() {
        return !ended.isDone() && remainingNanos() > 0;
    }

    /** How long it is certain not to expire, even if no further renewal succeeds; zero once it has ended. */
    public Duration remaining() {
        return Duration.ofNanos(ended.isDone() ? 0 : Math.max(0, remainingNanos()));
    }

    /** Completes when the lease is lost, revoked or closed, or its client is closed. */
    public CompletableFuture<Void> whenEnded() {
        return ended.handle((result, failure) -> null);
    }

    /**
     * Like {@link #whenEnded}, but a lease that lives on does not retain the result once the other event has happened.
     */
    CompletableFuture<Void> whenEndedOr(CompletableFuture<Boolean> other) {
        return ended.applyToEither(other, first -> first).handle((result, failure) -> null);
    }

    /** Stops renewing and ends the lease. Returns false if it had ended before. */
    public CompletableFuture<Boolean> revoke() {
        stopRenewing();
        return leases.revoke(id);
    }

    void stopRenewing() {
        ended.complete(true);
    }

    /** Revokes the lease, and waits for that unless called on an event loop. If it fails, the lease expires. */
    @Override
    public void close() {
        Calls.finish(revoke());
    }

    private long remainingNanos() {
        return renewedNanos + ttl.toNanos() - calls.nanos();
    }

    private void endWhenOverdue() {
        if (remainingNanos() <= 0) {
            ended.complete(true);
        } else {
            after(remainingNanos(), this::endWhenOverdue);
        }
    }

    private void renewAfter(long sentNanos) {
        renewIn(sentNanos + ttl.toNanos() / RENEWALS_PER_TTL - calls.nanos());
    }

    /** Schedules the next renewal, in place of the one that was scheduled before. */
    private void renewIn(long nanos) {
        long timer = ++latestTimer;
        after(nanos, () -> {
            if (timer == latestTimer) {
                renew();
            }
        });
    }

    private void renew() {
        long sentNanos = calls.nanos();
        Duration timeout =
                Duration.ofMillis(Math.min(ttl.toMillis() / RENEWALS_PER_TTL, Limits.DEFAULT_REQUEST_TIMEOUT_MILLIS));
        // If this renewal is slow, another one runs beside it, and either may succeed.
        renewIn(ttl.toNanos() / RENEWALS_PER_TTL / 2);
        var unused = leases.send(OperationType.OPERATION_TYPE_RENEW, id, timeout)
                .whenComplete((renewed, failure) -> {
                    if (!isAlive() || (failure != null && !Calls.isTransient(failure))) {
                        ended.complete(true);
                    } else if (sentNanos - renewedNanos > 0) {
                        if (failure != null) {
                            renewIn(RETRY_NANOS);
                        } else {
                            renewedNanos = sentNanos;
                            renewAfter(sentNanos);
                        }
                    }
                });
    }

    /** Runs a task later unless the lease has ended. Closing the client ends it. */
    private void after(long nanos, Runnable task) {
        CompletableFuture<Boolean> due = new ClientFuture<>();
        calls.core().track(due, Duration.ofNanos(Math.max(0, nanos)), () -> due.complete(true));
        var unused = due.whenComplete((elapsed, closed) -> {
            if (closed != null) {
                ended.complete(true);
            } else if (!ended.isDone()) {
                task.run();
            }
        });
    }
}
