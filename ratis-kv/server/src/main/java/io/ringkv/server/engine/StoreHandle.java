package io.ringkv.server.engine;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.server.storage.ReadCache;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.StoreProvider;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A reference-counted store. Its memory is unmapped only when it has no users, because touching unmapped memory crashes
 * the process.
 *
 * <p>Thread-safe.
 */
final class StoreHandle {

    private static final long MAX_FILE_TO_DATA_RATIO = 4;
    private static final long TOLERATED_FILE_BYTES = 64L << 20;

    /** Number of removed keys that is always tolerated. A scan skips the remains of three million in about a second. */
    private static final long TOLERATED_REMOVALS = 1_000_000;

    /** The size of an empty store. */
    private static final long EMPTY_FILE_BYTES = 2L << 20;

    private final ShardStore store;
    private final ReadCache.CachedStore cached;
    private final Path file;
    private final Executor background;

    /** The owner counts as one user until it retires the handle. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final CountDownLatch unused = new CountDownLatch(1);
    private volatile boolean discarding;

    /** Set by the thread that closes the store: the owner, or the last user of a store that is being discarded. */
    private final AtomicBoolean closing = new AtomicBoolean();

    /**
     * @param background discards the store if its last user is not the owner, because that is slow for a large file
     */
    StoreHandle(ShardStore store, Path file, Executor background, ReadCache cache) {
        this.store = store;
        this.cached = cache.inFrontOf(store);
        this.file = file;
        this.background = background;
    }

    /** The store; the caller must have acquired the handle. */
    ShardStore store() {
        return store;
    }

    /** The store behind the server's read cache. All writes must go this way. */
    ReadCache.CachedStore cached() {
        return cached;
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

    /** Releases the store. The last user closes it. */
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

    /** Discards on another thread, because a reader may be running on an event loop. */
    private void discardInBackground() {
        try {
            background.execute(store::discard);
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            store.discard();
        }
    }

    /** Whether a cleanly closed store should be reopened rather than rebuilt from a snapshot. */
    boolean isWorthKeeping(StoreProvider stores, long keys, long dataBytes) {
        return stores.keepsContents() && !isFragmented(keys, dataBytes);
    }

    /** Whether the store should be rebuilt online, because scans skip many deleted keys or the file is mostly empty. */
    boolean isFragmented(long keys, long dataBytes) {
        return store.removed() > TOLERATED_REMOVALS + keys || isMostlyEmpty(store.fileBytes(), dataBytes);
    }

    /**
     * Whether the file is much larger than its data. A store never reclaims the space of deleted keys, and scans must
     * skip it; a store rebuilt from a snapshot has no such space.
     */
    static boolean isMostlyEmpty(long fileBytes, long dataBytes) {
        return fileBytes > TOLERATED_FILE_BYTES + MAX_FILE_TO_DATA_RATIO * dataBytes;
    }

    /** Whether the file is so much larger than its data that a compaction should rebuild it. */
    boolean canShrink(long dataBytes) {
        return store.fileBytes() > EMPTY_FILE_BYTES + dataBytes + dataBytes / 4;
    }

    /** Closes and deletes the store once it has no users. The owner must not use it after this call. */
    void discardWhenUnused() {
        discarding = true;
        leave(store::discard);
    }

    /**
     * Rejects new users and waits for the current ones, after which the owner has exclusive access.
     *
     * @return false on timeout: the owner must not touch the store, and its last user discards it
     */
    boolean retire(long timeoutMillis) {
        release();
        if (!Uninterruptibles.awaitUninterruptibly(unused, timeoutMillis, TimeUnit.MILLISECONDS)) {
            discarding = true;
        }
        return unused.getCount() == 0 && closing.compareAndSet(false, true);
    }
}
