package io.ringkv.server.engine;

import io.ringkv.raft.snapshot.SnapshotParts;
import io.ringkv.server.storage.snapshot.SnapshotWriter;
import io.ringkv.server.storage.snapshot.StateDamagedException;
import io.ringkv.server.storage.table.Checkpoint;
import io.ringkv.server.storage.table.KeyRange;
import io.ringkv.server.storage.table.Layers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Flushes a store and makes a snapshot of it, on a background thread. Thread-safe. */
final class SnapshotTask implements Runnable {
    /** Fails with an {@link IOException} if the file cannot be written, and with any other cause if the store is damaged. */
    final CompletableFuture<SnapshotFile> result = new CompletableFuture<>();

    private final FlushAndMergeScheduler upkeep;
    private final Path directory;
    private final boolean links;
    private final SnapshotPermit permit;
    private final @Nullable CompletableFuture<Void> shrinking;
    private final AtomicBoolean begun = new AtomicBoolean();
    private volatile boolean cancelled;

    /**
     * @param links whether to link the tables instead of copying the records
     * @param permit taken by the caller, and released by the task
     * @param shrinking a request to merge the tables first; null if there is none
     */
    SnapshotTask(
            FlushAndMergeScheduler upkeep,
            Path directory,
            boolean links,
            SnapshotPermit permit,
            @Nullable CompletableFuture<Void> shrinking) {
        this.upkeep = upkeep;
        this.directory = directory;
        this.links = links;
        this.permit = permit;
        this.shrinking = shrinking;
    }

    @Override
    public void run() {
        if (!begun.compareAndSet(false, true)) {
            return;
        }
        try {
            SnapshotFile written;
            try {
                written = write();
            } finally {
                permit.release();
            }
            result.complete(written);
        } catch (Exception | Error e) {
            if (shrinking != null) {
                shrinking.completeExceptionally(new IOException("The snapshot failed or was cancelled", e));
            }
            result.completeExceptionally(e);
        }
    }

    private SnapshotFile write() throws IOException, StateDamagedException {
        if (cancelled) {
            throw new CancellationException("The snapshot was cancelled.");
        }
        if (shrinking != null) {
            shrink(shrinking);
        }
        Files.createDirectories(directory);
        if (links) {
            return upkeep.flush(true, this::link);
        }
        Map.Entry<Checkpoint, Layers> flushed =
                upkeep.flush(true, checkpoint -> Map.entry(checkpoint, upkeep.store.acquireTables()));
        try (Layers tables = flushed.getValue()) {
            Path file = fileOf(flushed.getKey());
            long bytes = new SnapshotWriter(flushed.getKey().contents(), () -> cancelled)
                    .write(tables.cursor(KeyRange.ALL), file);
            upkeep.store.noteCopiedSnapshot();
            return new SnapshotFile(file, flushed.getKey().position(), bytes);
        }
    }

    private void shrink(CompletableFuture<Void> request) {
        try {
            upkeep.flush(true, checkpoint -> true);
            upkeep.mergeEagerly(() -> cancelled);
            request.complete(null);
        } catch (IOException e) {
            request.completeExceptionally(e);
        }
    }

    private SnapshotFile link(Checkpoint checkpoint) throws IOException {
        Path file = fileOf(checkpoint);
        try {
            upkeep.store.link(checkpoint, file);
            return new SnapshotFile(file, checkpoint.position(), Files.size(file));
        } catch (IOException e) {
            SnapshotParts.delete(file);
            throw e;
        }
    }

    private Path fileOf(Checkpoint checkpoint) {
        return directory.resolve("snapshot-" + checkpoint.position().term() + "-"
                + checkpoint.position().index());
    }

    /** Cancels a task whose result nobody will take, leaving no file. One that has not started ends immediately. */
    void cancel() {
        cancelled = true;
        run();
        var unused = result.thenAccept(SnapshotFile::discard);
    }
}
