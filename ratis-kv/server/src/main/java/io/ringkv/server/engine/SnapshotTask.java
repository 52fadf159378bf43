package io.ringkv.server.engine;

import com.google.common.util.concurrent.Uninterruptibles;
import io.ringkv.server.shard.Position;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import io.ringkv.server.storage.snapshot.SnapshotWriter;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Writes one snapshot from a frozen store, on a background thread. The outcome is a file, no file (the task was
 * cancelled or the write failed), or the finding that the store is corrupt.
 *
 * <p>Thread-safe. The outcome is available once {@link #isDone} returns true.
 */
final class SnapshotTask implements Runnable {

    private final SnapshotContents contents;
    private final StoreHandle store;

    /** Cleared at the end, so that a finished task does not keep a write buffer on the heap. */
    private @Nullable Layers frozen;

    private final SnapshotWriter writer;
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
     * @param frozen the records; their store is acquired by the caller and released by the task
     * @param rebuild builds a new store from the snapshot; null if none is wanted
     * @param onEnd run once at the end, in any case, before the outcome can be seen
     */
    SnapshotTask(
            SnapshotContents contents, Layers frozen, Path directory, @Nullable StoreRebuild rebuild, Runnable onEnd) {
        this.contents = contents;
        this.frozen = frozen;
        this.store = frozen.store();
        this.writer = new SnapshotWriter(contents, () -> cancelled);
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
            long bytes = writer.write(Objects.requireNonNull(frozen).cursor(new byte[0]), file);
            SnapshotFile snapshot = new SnapshotFile(file, contents.header().position(), bytes);
            written.set(snapshot);
            if (rebuild != null) {
                rebuild.run(snapshot);
            }
        } catch (CancellationException e) {
            // Cancelled: there is nothing to report.
        } catch (IOException e) {
            refusal = e.toString();
        } catch (StateDamagedException | RuntimeException | AssertionError | InternalError e) {
            damage = e;
        }
    }

    private void end() {
        frozen = null;
        store.release();
        if (cancelled) {
            discardWritten();
        }
        onEnd.run();
        done.countDown();
        if (cancelled) {
            // A concurrent cancel may have seen the task as not yet done, and left the file.
            discardWritten();
        }
    }

    private void discardWritten() {
        SnapshotFile unwanted = takeWritten();
        if (unwanted != null) {
            unwanted.discard();
        }
    }

    /** Cancels the task, leaving no file. A task that has not started ends immediately. */
    void cancel() {
        cancelled = true;
        boolean unused = skipRebuild();
        if (begun.compareAndSet(false, true)) {
            end();
        } else if (isDone()) {
            discardWritten();
        }
    }

    /** Cancels the store rebuild so that the task ends sooner. Returns whether a rebuild was planned. */
    boolean skipRebuild() {
        if (rebuild != null) {
            rebuild.cancel();
        }
        return rebuild != null;
    }

    /** Hands the rebuilt store to the first caller; null if there is none. */
    @Nullable
    StoreHandle takeRebuilt() {
        return rebuild == null ? null : rebuild.take();
    }

    /** The fraction of the records that is written, from 0 to 1. */
    double progress() {
        return writer.progress();
    }

    boolean isDone() {
        return done.getCount() == 0;
    }

    /** Waits until the task is done; returns false on timeout. */
    boolean await(long timeoutMillis) {
        return Uninterruptibles.awaitUninterruptibly(done, timeoutMillis, TimeUnit.MILLISECONDS);
    }

    /** Hands the file to the first caller; null if there is none. */
    @Nullable
    SnapshotFile takeWritten() {
        return written.getAndSet(null);
    }

    /** The error that showed the store to be corrupt, or null. */
    @Nullable
    Throwable damage() {
        return damage;
    }

    /** Why writing the file failed; null if it succeeded or was not attempted. */
    @Nullable
    String refusal() {
        return refusal;
    }
}
