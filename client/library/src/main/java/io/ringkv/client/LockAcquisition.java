package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.LimitChecks;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Acquires a lock: creates its key if it is absent, and otherwise watches it and tries again at each change. */
final class LockAcquisition {
    private static final long RETRY_MILLIS = 500;

    private final ClusterClient client;
    private final Calls calls;
    private final Bytes name;
    private final LockOptions options;
    private final long startedNanos;
    private final CompletableFuture<DistributedLock> result = new ClientFuture<>();
    private volatile @Nullable Watch watch;

    LockAcquisition(ClusterClient client, Calls calls, Bytes name, LockOptions options) {
        LimitChecks.checkKeyLength(name.size());
        this.client = client;
        this.calls = calls;
        this.name = name;
        this.options = options;
        this.startedNanos = calls.nanos();
    }

    CompletableFuture<DistributedLock> start() {
        run(this::attempt);
        return result;
    }

    /** Runs one step. A step either completes the result or runs the next step. */
    private void run(Supplier<CompletableFuture<Void>> step) {
        if (result.isDone()) {
            closeWatch();
            return;
        }
        var unused = Calls.done(step).thenCompose(Supplier::get).whenComplete((done, failure) -> {
            if (failure != null) {
                failed(failure);
            }
        });
    }

    /** A waiter outlasts outages, but a first attempt reports them. */
    private void failed(Throwable failure) {
        boolean retryable = Calls.isTransient(failure) || Calls.codeOf(failure) == ErrorCode.LEASE_ENDED;
        if (watch != null && retryable && hasTimeLeft()) {
            run(() -> calls.pause(RETRY_MILLIS).thenRun(() -> run(this::attempt)));
        } else {
            result.completeExceptionally(Calls.cause(failure));
            closeWatch();
        }
    }

    /** A waiter has no lease, so none can end while it waits. */
    private CompletableFuture<Void> attempt() {
        return client.get(
                        name,
                        ReadOptions.defaults().withTimeout(options.timeout()).withMetadataOnly(true))
                .thenCompose(holder -> holder.entry().isPresent()
                        ? Calls.done(false)
                        : leases().open(options.ttl()).thenCompose(this::create))
                .thenAccept(acquired -> run(this::awaitChange));
    }

    private CompletableFuture<Boolean> create(Lease lease) {
        return client.compareAndSet(
                        name,
                        Expectation.absent(),
                        options.value(),
                        WriteOptions.defaults().withTimeout(options.timeout()).withLease(lease.id()))
                .thenCompose(created -> !created.applied()
                        ? Calls.done(false)
                        // The lease may have ended while the key was being created.
                        : leases().renew(lease.id()).thenApply(ttl -> hold(lease, created.revision())))
                .whenComplete((held, failure) -> {
                    if (failure != null || !held) {
                        var unused = lease.revoke();
                    }
                });
    }

    private boolean hold(Lease lease, long revision) {
        if (!lease.isAlive()) {
            throw new RingKvException(
                    ErrorCode.LEASE_ENDED, "The lease ended before the lock " + name + " was acquired");
        }
        return result.complete(new DistributedLock(client, lease, new FencingToken(name, revision)));
    }

    private CompletableFuture<Void> awaitChange() {
        if (!hasTimeLeft()) {
            throw RingKvException.builder(ErrorCode.KEY_EXISTS)
                    .sentence("Another client holds the lock " + name)
                    .advice("Wait longer, or read that key to see its holder")
                    .build();
        }
        Watch open = watch;
        if (open == null) {
            return rewatch();
        }
        return open.next().thenAccept(batch -> {
            if (batch.events().stream().anyMatch(WatchEvent.HistoryGone.class::isInstance)) {
                run(this::rewatch);
            } else {
                run(batch.events().isEmpty() ? this::awaitChange : this::attempt);
            }
        });
    }

    /** The key may have been released before the watch began, so another attempt follows. */
    private CompletableFuture<Void> rewatch() {
        return client.watch(WatchRequest.key(name).withTimeout(options.timeout()))
                .thenAccept(started -> {
                    closeWatch();
                    watch = started;
                    run(this::attempt);
                });
    }

    private Leases leases() {
        return client.leases().withTimeout(options.timeout());
    }

    private boolean hasTimeLeft() {
        return options.maxWait()
                .map(limit -> limit.compareTo(Duration.ofNanos(calls.nanos() - startedNanos)) > 0)
                .orElse(true);
    }

    private void closeWatch() {
        Watch open = watch;
        if (open != null) {
            open.close();
        }
    }
}
