package io.ringkv.store.engine;

import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.LayeredStore.Frozen;
import io.ringkv.store.storage.table.Layers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a frozen state. It has two steps: {@link #capture} while the tables hold exactly that state, and then
 * {@link #finish}, which may take long and holds up no flush. Thread-safe.
 *
 * <p>Invariant: unless {@link #result} has the snapshot, no file of it is left and no table is held.
 */
final class SnapshotTask {
    final CompletableFuture<SnapshotFile> result = new CompletableFuture<>();
    final Frozen state;
    final boolean isSpare;

    private final LayeredStore store;
    private final Path file;

    /** The tables that a spare is written from, between the two steps. */
    private final AtomicReference<@Nullable Layers> captured = new AtomicReference<>();

    SnapshotTask(LayeredStore store, Frozen state, Path file, boolean isSpare) {
        this.store = store;
        this.state = state;
        this.file = file;
        this.isSpare = isSpare || !state.checkpoint().allowsTablesInSnapshots();
    }

    void capture() throws IOException {
        if (isSpare) {
            captured.set(store.acquireTables());
            var unused = result.whenComplete((snapshot, failure) ->
                    Optional.ofNullable(captured.getAndSet(null)).ifPresent(Layers::close));
        } else {
            write(null);
        }
    }

    void finish() throws IOException {
        try (Layers tables = captured.getAndSet(null)) {
            if (tables != null) {
                write(tables);
            }
        }
    }

    /** @param tables null to link the store's */
    private void write(@Nullable Layers tables) throws IOException {
        boolean isDelivered = false;
        try {
            Files.createDirectories(file.resolveSibling(""));
            if (tables == null) {
                store.link(state.checkpoint(), file);
            } else {
                store.writeSpare(state.checkpoint(), tables, file, result::isDone);
            }
            isDelivered =
                    result.complete(new SnapshotFile(file, state.checkpoint().position(), Files.size(file)));
        } finally {
            if (!isDelivered) {
                SnapshotFile.delete(file);
            }
        }
    }
}
