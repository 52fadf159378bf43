package io.ringkv.server.engine;

import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A store with the number of those who use it. Its memory is unmapped only when nobody does, because a reader that touches
 * unmapped memory kills the process.
 *
 * <p>Thread-safe.
 */
final class StoreHandle {

    private static final long MOST_FILE_PER_DATA = 4;
    private static final long FILE_BYTES_LET_BE = 64L << 20;

    /** A scan walks over what three million removed keys have left in about a second. */
    private static final long REMOVED_LET_BE = 1_000_000;

    private final ShardStore store;
    private final Path file;
    private final Executor background;

    /** The owner counts as one user until it retires the handle. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final CountDownLatch unused = new CountDownLatch(1);
    private volatile boolean discarding;

    /** Taken by the one who closes the store: the owner, or the last user of a store that is to be discarded. */
    private final AtomicBoolean closing = new AtomicBoolean();

    /** @param background discards the store if others than its owner use it last: that takes long for a large file */
    StoreHandle(ShardStore store, Path file, Executor background) {
        this.store = store;
        this.file = file;
        this.background = background;
    }

    /** The store, for who has acquired the handle. */
    ShardStore store() {
        return store;
    }

    Path file() {
        return file;
    }

    /**
     * Begins to use the store.
     *
     * @return false when it is about to be closed
     */
    boolean acquire() {
        int now = users.get();
        while (now > 0) {
            if (users.compareAndSet(now, now + 1)) {
                return true;
            }
            now = users.get();
        }
        return false;
    }

    /** Ends to use the store. The last one out closes it. */
    void release() {
        leave(this::discardInBackground);
    }

    private void leave(Runnable discard) {
        if (users.decrementAndGet() == 0) {
            if (discarding && closing.compareAndSet(false, true)) {
                discard.run();
            }
            unused.countDown();
        }
    }

    /** A reader may be on an event loop. */
    private void discardInBackground() {
        try {
            background.execute(store::discard);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            store.discard();
        }
    }

    /** Whether a store that is closed in good order is to be opened again, and not to be made anew from a snapshot. */
    boolean isWorthKeeping(StoreProvider stores, long keys, long dataBytes) {
        return stores.keepsContents() && !isWornOut(keys, dataBytes);
    }

    /** Whether the store is to be made anew while it is in use: scans walk over much that is gone, or it takes much more room. */
    boolean isWornOut(long keys, long dataBytes) {
        return store.removed() > REMOVED_LET_BE + keys || isMostlyEmpty(store.fileBytes(), dataBytes);
    }

    /**
     * Whether a store is much larger than what it holds. A store never gives back what deleted keys took, and a scan walks
     * over it; one that is made anew from a snapshot has nothing of that.
     */
    static boolean isMostlyEmpty(long fileBytes, long dataBytes) {
        return fileBytes > FILE_BYTES_LET_BE + MOST_FILE_PER_DATA * dataBytes;
    }

    /** Closes and removes the store as soon as nobody uses it. The owner must not touch it any more. */
    void discardWhenUnused() {
        discarding = true;
        leave(store::discard);
    }

    /**
     * Lets nobody in any more and waits until all are out; the store is then the owner's alone.
     *
     * @return false when somebody was still inside after the time: the store is then not to be touched, and goes when they do
     */
    boolean retire(long timeoutMillis) {
        release();
        if (!UninterruptibleWaits.forLatch(unused, timeoutMillis)) {
            discarding = true;
        }
        return unused.getCount() == 0 && closing.compareAndSet(false, true);
    }
}
