package io.ringkv.client;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A lock that this client holds, or a leadership that it has won. It is a key with the lock's name that is attached to
 * a lease, so a get or a watch of that key shows the holder. Not reentrant. Thread-safe.
 */
public final class DistributedLock implements AutoCloseable {
    private final RingKvClient client;
    private final Lease lease;
    private final FencingToken token;
    private final boolean ownsLease;
    private final CompletableFuture<Boolean> released = new ClientFuture<>();

    DistributedLock(RingKvClient client, Lease lease, boolean ownsLease, FencingToken token) {
        this.ownsLease = ownsLease;
        this.client = client;
        this.lease = lease;
        this.token = token;
    }

    /** The token that guards the holder's writes. */
    public FencingToken token() {
        return token;
    }

    /** The lease that keeps the lock. Other keys may be attached to it. */
    public Lease lease() {
        return lease;
    }

    /** Whether the lock's lease has certainly not expired, and the lock has not been released. */
    public boolean isHeld() {
        return !released.isDone() && lease.isAlive();
    }

    /** Completes when the lock's lease is lost, or the lock is released. */
    public CompletableFuture<Void> whenLost() {
        return lease.whenEndedOr(released);
    }

    /** Changes the value of the lock's key, which keeps the token. Fails with LOCK_LOST. */
    public CompletableFuture<Void> setValue(Bytes value) {
        return guarded(transaction -> transaction.put(token.lock(), value, Expiry.with(lease.id())));
    }

    /**
     * Releases the lock, and revokes its lease unless the caller supplied it. Fails with LOCK_LOST if the lock was no
     * longer held; its successor is not affected.
     */
    public CompletableFuture<Void> release() {
        if (ownsLease) {
            lease.stopRenewing();
        }
        boolean isRepeated = !released.complete(true);
        // A guard costs the server a lookup of the lease, so it is used only if the key has changed since its creation.
        CompletableFuture<Void> deleted = Calls.done(client)
                .thenCompose(open -> open.compareAndDelete(
                        token.lock(), Expectation.revision(token.value()), WriteOptions.defaults()))
                .thenCompose(unchanged -> unchanged.applied()
                        ? CompletableFuture.<Void>completedFuture(null)
                        : guarded(transaction -> transaction.delete(token.lock())));
        return deleted.handle((result, failure) ->
                        isRepeated || failure == null || Calls.codeOf(failure) == ErrorCode.LOCK_LOST)
                .thenCompose(isFree -> {
                    if (!isFree) {
                        lease.stopRenewing();
                    }
                    return ownsLease ? lease.revoke() : Calls.done(lease.isAlive());
                })
                .exceptionally(expiresAnyway -> true)
                .thenCompose(wasAlive -> deleted.thenRun(() -> {
                    if (!wasAlive) {
                        throw new RingKvException(
                                ErrorCode.LOCK_LOST,
                                "The lease of the lock " + token.lock() + " had ended before its release");
                    }
                }));
    }

    /** Releases the lock, and waits for that unless called on an event loop. If it fails, the lock expires. */
    @Override
    public void close() {
        Calls.finish(release());
    }

    private CompletableFuture<Void> guarded(UnaryOperator<Transaction> write) {
        return Calls.done(client)
                .thenCompose(open -> open.transact(transaction -> Calls.done(write.apply(transaction.guard(token)))))
                .thenAccept(committed -> {});
    }
}
