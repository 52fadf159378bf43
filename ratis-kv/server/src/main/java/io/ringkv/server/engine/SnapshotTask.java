package io.ringkv.server.engine;

import io.ringkv.server.shard.Position;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import io.ringkv.server.storage.snapshot.SnapshotWriter;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One snapshot being written on a background thread, from a store that stands still meanwhile. Ends in a file, in nothing
 * (cancelled, or the disk refused), or in the news that the store is damaged.
 *
 * <p>Thread-safe. The outcome may be asked for once {@link #isDone}.
 */
final class SnapshotTask implements Runnable {

    private final SnapshotContents contents;
    private final StoreHandle store;
    private final Path file;
    private final @Nullable StoreRebuild rebuild;
    private final Runnable onEnd;
    private final AtomicBoolean begun = new AtomicBoolean();
    private final CountDownLatch done = new CountDownLatch(1);
    private volatile boolean cancelled;
    private final AtomicReference<@Nullable SnapshotFile> written = new AtomicReference<>();
    private @Nullable Throwable damage;
    private @Nullable String refusal;

    /**
     * Prepares a snapshot.
     *
     * @param store acquired by the caller; released by the task
     * @param rebuild makes another store out of the snapshot; null if none is wanted
     * @param onEnd run once at the end, in any case, before the outcome can be seen
     */
    SnapshotTask(
            SnapshotContents contents,
            StoreHandle store,
            Path directory,
            @Nullable StoreRebuild rebuild,
            Runnable onEnd) {
        this.contents = contents;
        this.store = store;
        Position position = contents.header().position();
        this.file = directory.resolve("snapshot-" + position.term() + "-" + position.index());
        this.rebuild = rebuild;
        this.onEnd = onEnd;
    }

    @Override
    public void run() {
        if (begun.compareAndSet(false, true)) {
            try {
                write();
            } finally {
                end();
            }
        }
    }

    private void write() {
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            SnapshotWriter writer = new SnapshotWriter(contents, () -> cancelled);
            long bytes = writer.write(store.store().cursor(new byte[0]), file);
            SnapshotFile snapshot = new SnapshotFile(file, contents.header().position(), bytes);
            written.set(snapshot);
            if (rebuild != null) {
                rebuild.run(snapshot);
            }
        } catch (CancellationException e) {
            // Nobody wants it any more.
        } catch (IOException e) {
            refusal = e.toString();
        } catch (StateDamagedException | RuntimeException | AssertionError | InternalError e) {
            damage = e;
        }
    }

    private void end() {
        store.release();
        if (cancelled) {
            discardWritten();
        }
        onEnd.run();
        done.countDown();
        if (cancelled) {
            // It may have been cancelled just now, when it did not look done.
            discardWritten();
        }
    }

    private void discardWritten() {
        SnapshotFile unwanted = takeWritten();
        if (unwanted != null) {
            unwanted.discard();
        }
    }

    /** Ends it soon, without a file; at once if it has not begun. */
    void cancel() {
        cancelled = true;
        boolean unused = hurry();
        if (begun.compareAndSet(false, true)) {
            end();
        } else if (isDone()) {
            discardWritten();
        }
    }

    /** Somebody waits for it: no other store is made. Returns whether one was to be. */
    boolean hurry() {
        if (rebuild != null) {
            rebuild.giveUp();
        }
        return rebuild != null;
    }

    /** The store that was made out of the snapshot, for who asks first; null if there is none. */
    @Nullable
    StoreHandle takeRebuilt() {
        return rebuild == null ? null : rebuild.take();
    }

    boolean isDone() {
        return done.getCount() == 0;
    }

    /** Waits until it is done; false when the time is over before. */
    boolean await(long timeoutMillis) {
        return UninterruptibleWaits.forLatch(done, timeoutMillis);
    }

    /** The file, for who asks first; null when there is none. */
    @Nullable
    SnapshotFile takeWritten() {
        return written.getAndSet(null);
    }

    /** Why the store is damaged; null when nothing speaks for it. */
    @Nullable
    Throwable damage() {
        return damage;
    }

    /** Why the disk did not take it; null when it did, or was not asked to. */
    @Nullable
    String refusal() {
        return refusal;
    }
}
