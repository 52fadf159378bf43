package io.ringkv.server.engine;

import io.ringkv.server.engine.ReplicaEngines.Identity;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.snapshot.SnapshotCorruptException;
import io.ringkv.server.storage.snapshot.SnapshotHeader;
import io.ringkv.server.storage.snapshot.TableList;
import io.ringkv.server.storage.table.LayeredStore;
import io.ringkv.server.storage.table.Layers;
import io.ringkv.server.storage.table.StoredState;
import io.ringkv.server.storage.table.Table;
import io.ringkv.server.storage.table.TableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.BiConsumer;

/** Reads a whole snapshot with its tables, and recomputes its digest: to fill a store, or only to verify it. */
final class SnapshotLoader {
    private SnapshotLoader() {}

    /** Fills an empty store, and writes its manifest. */
    static StoredState load(
            Identity identity, SnapshotFile snapshot, StoreProvider stores, TableFiles files, LayeredStore store)
            throws IOException {
        try (Table.Writer writer = store.newOldest()) {
            StoredState stored = read(identity, snapshot, stores, (key, record) -> {
                try {
                    writer.add(key, record);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            if (stored.tables().isEmpty()) {
                store.addOldest(writer);
            }
            for (TableList.Name table : stored.tables()) {
                store.addOldest(files.linkFrom(snapshot.path(), table));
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

    /** @param records takes the records that are not in tables */
    static StoredState read(
            Identity identity, SnapshotFile snapshot, StoreProvider stores, BiConsumer<byte[], byte[]> records)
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
        TableFiles.verify(snapshot.path(), stored, stores);
        return stored;
    }
}
