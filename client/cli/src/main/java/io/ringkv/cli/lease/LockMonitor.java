package io.ringkv.cli.lease;

import io.ringkv.cli.output.ByteText;
import io.ringkv.client.Bytes;
import io.ringkv.client.DistributedLock;
import io.ringkv.client.FencingToken;
import io.ringkv.client.KeyValue;
import io.ringkv.client.Lease;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Notices the loss of a lock. The lease does not notice when somebody deletes the key, so that is read every second.
 */
final class LockMonitor {
    private static final long CHECK_NANOS = 1_000_000_000;

    private final RingKvClient client;
    private final DistributedLock lock;
    private final CompletableFuture<Boolean> deleted = new CompletableFuture<>();
    private long checkedNanos = System.nanoTime();

    LockMonitor(RingKvClient client, DistributedLock lock) {
        this.client = client;
        this.lock = lock;
    }

    Lease lease() {
        return lock.lease();
    }

    /** Whether another client may hold the lock already. Starts the next read of the key if that is due. */
    boolean checkLost() {
        if (System.nanoTime() - checkedNanos >= CHECK_NANOS) {
            readKey();
        }
        return deleted.isDone() || !lock.isHeld();
    }

    /**
     * Waits for a result while the lock is held.
     *
     * @param reserve the wait ends when the lease has only this much time left
     * @param periodic runs at the start and then about every second
     * @throws RingKvException LOCK_LOST
     */
    int await(CompletableFuture<Integer> result, Duration reserve, Runnable periodic)
            throws InterruptedException, ExecutionException {
        FencingToken token = lock.token();
        CompletableFuture<Object> over = CompletableFuture.anyOf(result, lock.whenLost(), deleted);
        while (!result.isDone()) {
            periodic.run();
            long spareNanos = lock.lease().remaining().minus(reserve).toNanos();
            if (checkLost() || spareNanos <= 0) {
                throw lost(token.lock());
            }
            try {
                over.get(Math.min(CHECK_NANOS, spareNanos), TimeUnit.NANOSECONDS);
            } catch (TimeoutException stillHeld) {
                readKey();
            }
        }
        return result.get();
    }

    /** Never throws, because the job must be stopped even if the client is closed. */
    private void readKey() {
        checkedNanos = System.nanoTime();
        var unused = CompletableFuture.completedFuture(lock.token().lock())
                .thenCompose(key -> client.get(key, ReadOptions.defaults().withMetadataOnly(true)))
                .thenAccept(read -> {
                    if (read.entry().map(KeyValue::createRevision).orElse(0L)
                            != lock.token().value()) {
                        deleted.complete(true);
                    }
                });
    }

    static RingKvException lost(Bytes name) {
        return RingKvException.builder(ErrorCode.LOCK_LOST)
                .sentence("The lock \"" + ByteText.visible(name)
                        + "\" was lost: its lease has ended or could not be renewed in time, or its key was deleted")
                .advice("Another client may hold it now. A longer --ttl outlasts longer pauses and outages")
                .build();
    }
}
