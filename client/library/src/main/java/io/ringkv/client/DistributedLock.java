package io.ringkv.client;

import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * A lock that this client holds, or a leadership that it has won. It is a key with the lock's name that is attached to a
 * lease, so a get or a watch of that key shows the holder. Not reentrant. Thread-safe.
 */
public final class DistributedLock implements AutoCloseable {
    private final RingKvClient client;
    private final Lease lease;
    private final FencingToken token;

    DistributedLock(RingKvClient client, Lease lease, FencingToken token) {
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
        return lease.isAlive();
    }

    /** Completes when the lock's lease is lost, or the lock is released. */
    public CompletableFuture<Void> whenLost() {
        return lease.whenEnded();
    }

    /** Changes the value of the lock's key, which keeps the token. Fails with LOCK_LOST. */
    public CompletableFuture<Void> setValue(Bytes value) {
        return guarded(transaction -> transaction.put(token.lock(), value, Expiry.with(lease.id())));
    }

    /** Releases the lock and revokes its lease. Fails with LOCK_LOST if it was no longer held; its successor is not affected. */
    public CompletableFuture<Void> release() {
        lease.stopRenewing();
        CompletableFuture<Void> deleted = guarded(transaction -> transaction.delete(token.lock()));
        return deleted.handle((result, failure) -> lease)
                .thenCompose(Lease::revoke)
                .exceptionally(expiresAnyway -> false)
                .thenCompose(revoked -> deleted);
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
