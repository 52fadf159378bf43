package io.ringkv.testing.compat;

import io.ringkv.store.storage.ReadCache;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.Merger;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Leaves the stores of a stopped server as a crash after the first step of a merge would. A kill could not hit that
 * moment reliably, so this runs the release's own merger.
 */
final class InterruptedMerge {
    /** Makes a step end after 1 MiB, well before the end of a shard of {@link NodeData}. */
    private static final long TABLE_BYTES_MAX = 8 << 20;

    private InterruptedMerge() {}

    static void leaveIn(Path dataDirectory) throws IOException {
        boolean isInterrupted = false;
        try (Stream<Path> replicas = Files.list(dataDirectory.resolve("store"))) {
            for (Path replica : replicas.toList()) {
                isInterrupted |= stepLeavesItsInputs(replica.resolve("engine"));
            }
        }
        if (!isInterrupted) {
            throw new IllegalStateException("No store in " + dataDirectory + " has a merge of several steps due.");
        }
    }

    private static boolean stepLeavesItsInputs(Path directory) throws IOException {
        StoredState stored = new StoredState(TableFiles.manifestIn(directory), (key, record) -> {});
        TableFiles files = new TableFiles(
                directory, new MapDbStoreProvider(MapDbOptions.DEFAULTS), ReadCache.OFF, TABLE_BYTES_MAX);
        LayeredStore store = new LayeredStore(files, bytes -> {}, Runnable::run);
        try {
            store.open(stored);
            return new Merger(store).step(true, bytes -> {})
                    && store.tableCount() > stored.tables().size();
        } finally {
            store.close();
        }
    }
}
