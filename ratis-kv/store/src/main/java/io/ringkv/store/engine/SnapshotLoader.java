package io.ringkv.store.engine;

import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.StoreProvider;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.snapshot.SnapshotVersion;
import io.ringkv.store.storage.table.LayeredStore;
import io.ringkv.store.storage.table.Layers;
import io.ringkv.store.storage.table.RunWriter;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.BiConsumer;

/** Reads a whole snapshot with its tables, and recomputes its digest: to fill a store, or only to verify it. */
final class SnapshotLoader {
    private SnapshotLoader() {}

    /**
     * Fills an empty store, and writes its manifest.
     *
     * @param isVerified whether the snapshot's tables were verified a moment ago, and need not be read again
     */
    static StoredState load(
            ReplicaIdentity identity,
            SnapshotFile snapshot,
            StoreProvider stores,
            LayeredStore store,
            boolean isVerified)
            throws IOException {
        try (RunWriter writer = store.newInitialRun(0, SnapshotVersion.levelOf(snapshot.path()))) {
            BiConsumer<byte[], byte[]> records = (key, record) -> {
                try {
                    writer.add(key, record);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            };
            StoredState stored = read(identity, snapshot, records);
            if (stored.isSpare()) {
                // The store gets tables of its own, so that the snapshot stays a spare.
                TableFiles.verify(snapshot.path(), stored, stores, records);
            } else if (!isVerified) {
                TableFiles.verify(snapshot.path(), stored, stores);
            }
            if (stored.isSpare() || stored.tables().isEmpty()) {
                store.addInitialRun(writer);
            } else {
                store.openLinked(stored, snapshot.path());
            }
            try (Layers layers = store.acquire()) {
                stored.index(layers);
            }
            store.flush(stored.checkpoint(), false);
            return stored;
        } catch (StoreException | UncheckedIOException e) {
            throw new IOException("The snapshot " + snapshot.path() + " cannot be loaded: " + e.getMessage(), e);
        }
    }

    static void verify(ReplicaIdentity identity, SnapshotFile snapshot, StoreProvider stores) throws IOException {
        TableFiles.verify(snapshot.path(), read(identity, snapshot, (key, record) -> {}), stores);
    }

    /** @param records takes the records that are not in tables */
    private static StoredState read(ReplicaIdentity identity, SnapshotFile snapshot, BiConsumer<byte[], byte[]> records)
            throws IOException {
        StoredState stored = new StoredState(snapshot.path(), records);
        SnapshotHeader header = stored.header();
        if (!identity.matches(header)) {
            throw new SnapshotCorruptException(
                    snapshot.path(),
                    "it belongs to shard " + header.shard() + ", incarnation " + header.incarnation()
                            + ", not to shard " + identity.shard() + ", incarnation " + identity.incarnation());
        }
        if (!header.position().equals(snapshot.position())) {
            throw new SnapshotCorruptException(
                    snapshot.path(), "it holds " + header.position() + ", not " + snapshot.position());
        }
        return stored;
    }
}
