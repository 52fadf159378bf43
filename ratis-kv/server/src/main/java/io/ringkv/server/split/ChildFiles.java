package io.ringkv.server.split;

import io.ringkv.common.ring.TokenRange;
import io.ringkv.server.engine.ShardEngines;
import io.ringkv.server.shard.ChangeSet;
import io.ringkv.server.shard.Position;
import io.ringkv.server.shard.ShardMeta;
import io.ringkv.server.shard.ShardState;
import io.ringkv.server.shard.split.ChangedKeys;
import io.ringkv.server.storage.ShardStore;
import io.ringkv.server.storage.ShardStore.StoreCursor;
import io.ringkv.server.storage.StoreProvider;
import io.ringkv.server.storage.snapshot.SnapshotContents;
import io.ringkv.server.storage.snapshot.SnapshotHeader;
import io.ringkv.server.storage.snapshot.TwoStepSnapshotWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The store and the first snapshot of a child while they are built. Both always hold the same records. Not thread-safe. */
final class ChildFiles {
    private final Path storeFile;
    private final TwoStepSnapshotWriter snapshot;
    private final ShardState state = new ShardState();
    private final ShardStore store;

    /** The keys whose records differ from those in the snapshot's base. */
    private final ChangedKeys changed = new ChangedKeys(TokenRange.fullCircle());

    /** Creates both files with these records. */
    ChildFiles(StoreProvider stores, Path storeFile, Path snapshotFile, StoreCursor records) throws IOException {
        this.storeFile = storeFile;
        this.snapshot = new TwoStepSnapshotWriter(snapshotFile);
        StoreProvider.Loader loader = null;
        try {
            loader = stores.load(storeFile);
            while (records.next()) {
                state.countRecord(records.key(), null, records.record());
                loader.add(records.key(), records.record());
                snapshot.add(records.key(), records.record());
            }
            snapshot.endBase();
            this.store = loader.finish();
        } catch (IOException | RuntimeException | Error e) {
            if (loader != null) {
                loader.abort();
            }
            snapshot.close();
            throw e;
        }
    }

    ShardState state() {
        return state;
    }

    /** Whether the changes since the base use too much memory. */
    boolean isFull() {
        return changed.isFull();
    }

    /** Sets a record, or removes it if it is null. */
    void set(byte[] key, byte @Nullable [] record) {
        byte[] old = store.get(key);
        if (Arrays.equals(old, record)) {
            return;
        }
        state.countRecord(key, old, record);
        changed.add(key);
        if (record == null) {
            store.remove(key);
        } else {
            store.put(key, record);
        }
    }

    /** Completes the snapshot, durably, and hands over the store. */
    ShardEngines.Prebuilt finish(ShardMeta meta, Position position) throws IOException {
        state.setMeta(meta);
        snapshot.finish(
                new SnapshotContents(
                        SnapshotHeader.of(meta, position),
                        meta,
                        state.sessions().freeze(),
                        new byte[0],
                        state.keys(),
                        state.dataBytes(),
                        state.digest()),
                new Changes());
        snapshot.close();
        return new ShardEngines.Prebuilt(storeFile, store, position, state);
    }

    void discard() throws IOException {
        store.discard();
        snapshot.close();
    }

    private final class Changes implements StoreCursor {
        private final Iterator<byte[]> keys = changed.keys().iterator();
        private byte[] key = new byte[0];

        @Override
        public boolean next() {
            boolean moves = keys.hasNext();
            key = moves ? keys.next() : key;
            return moves;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] record() {
            return Objects.requireNonNullElse(store.get(key), ChangeSet.tombstone());
        }
    }
}
