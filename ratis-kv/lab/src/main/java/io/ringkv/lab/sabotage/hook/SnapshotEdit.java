package io.ringkv.lab.sabotage.hook;

import io.ringkv.file.SnapshotParts;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.store.engine.EngineFailedException;
import io.ringkv.store.engine.ShardEngine;
import io.ringkv.store.engine.SnapshotFile;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.mapdb.MapDbOptions;
import io.ringkv.store.storage.mapdb.MapDbStoreProvider;
import io.ringkv.store.storage.snapshot.SnapshotContents;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.snapshot.SnapshotReader;
import io.ringkv.store.storage.snapshot.SnapshotVisitor;
import io.ringkv.store.storage.snapshot.SnapshotWriter;
import io.ringkv.store.storage.snapshot.TableList;
import io.ringkv.store.storage.table.StoredState;
import io.ringkv.store.storage.table.TableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a snapshot so that it is complete and has valid checksums, but wrong contents. Only for small snapshots,
 * because it is held in memory.
 */
public final class SnapshotEdit {
    /** Contents of a snapshot. */
    public static final class Contents implements SnapshotVisitor {
        private final TreeMap<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
        private ShardState state = new ShardState();
        private byte[] configuration = new byte[0];

        @Override
        public void meta(ShardMeta meta) {
            state.setMeta(meta);
        }

        @Override
        public void configuration(byte[] bytes) {
            configuration = bytes;
        }

        @Override
        public void session(ByteReader session) {
            SessionCodec.decode(session, state.sessions());
        }

        @Override
        public void record(byte[] key, byte[] record) {
            put(key, record);
        }

        @Override
        public void tables(TableList tables) {
            // The caller reads their records.
        }

        private void put(byte[] key, byte[] record) {
            byte[] before = records.put(key, record);
            state.countRecord(key, before, record);
        }

        /** Loses all sessions. */
        public Contents withoutSessions() {
            state.sessions().freeze().forEach(state.sessions()::remove);
            return this;
        }

        /** Loses the prepared parts of transactions. */
        public Contents withoutParts() {
            Map<byte[], byte[]> parts =
                    records.subMap(new byte[] {InternalKey.INTENT}, new byte[] {InternalKey.INTENT + 1});
            parts.forEach((key, record) -> state.countRecord(key, record, null));
            parts.clear();
            return this;
        }

        /** Counts revisions from 0 again, without the history of the former ones. */
        public Contents fromRevisionZero() {
            Map<byte[], byte[]> kept = new TreeMap<>(records);
            kept.keySet().removeIf(key -> key[0] == InternalKey.HISTORY || key[0] == InternalKey.META);
            var unused = exchange(kept);
            ShardMeta meta = Objects.requireNonNull(state.meta());
            state.setMeta(new ShardMeta(
                    meta.shard(),
                    meta.lineage(),
                    meta.incarnation(),
                    meta.range(),
                    meta.rangeEpoch(),
                    meta.replicaEpoch(),
                    meta.currentOperation(),
                    0,
                    meta.shardTimeMillis(),
                    meta.level(),
                    meta.frozen(),
                    0));
            return this;
        }

        /** Has these records instead of its own, which are returned. */
        private Map<byte[], byte[]> exchange(Map<byte[], byte[]> others) {
            Map<byte[], byte[]> own = new TreeMap<>(Arrays::compareUnsigned);
            own.putAll(records);
            own.forEach((key, record) -> state.countRecord(key, record, null));
            records.clear();
            others.forEach(this::put);
            return own;
        }

        /** Takes over what the other has and this one has not. */
        Contents over(Contents former) {
            former.records.forEach((key, record) -> {
                if (!records.containsKey(key)) {
                    put(key, record);
                }
            });
            return this;
        }
    }

    private SnapshotEdit() {}

    /** An engine whose finished snapshots hold something else. */
    public static ShardEngine onWriting(ShardEngine real, UnaryOperator<Contents> change) {
        return new ForwardingEngine(real) {
            @Override
            public CompletableFuture<SnapshotFile> snapshot(Path directory, boolean isSpare)
                    throws EngineFailedException {
                return super.snapshot(directory, true).thenApply(written -> {
                    try {
                        Path edited =
                                written.path().resolveSibling(written.path().getFileName() + "-edited");
                        SnapshotFile result = edit(written, edited, change);
                        SnapshotParts.delete(written.path());
                        return result;
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                });
            }
        };
    }

    /** An engine that takes something else out of snapshots than they hold. */
    public static ShardEngine onLoading(ShardEngine real, UnaryOperator<Contents> change) {
        return new ForwardingEngine(real) {
            @Override
            public void load(SnapshotFile snapshot) throws IOException, EngineFailedException {
                Path copy = snapshot.path().resolveSibling(snapshot.path().getFileName() + ".edited");
                super.load(edit(snapshot, copy, change));
                Files.deleteIfExists(copy);
            }
        };
    }

    /** Each snapshot is written over the one before, of which something stays. */
    public static UnaryOperator<Contents> overTheFormer() {
        return new UnaryOperator<>() {
            private @Nullable Contents former;

            @Override
            public Contents apply(Contents written) {
                Contents last = former;
                former = last == null ? written : written.over(last);
                return written;
            }
        };
    }

    /**
     * Each snapshot holds the records of the one before, the first one none, and says that they are the present ones.
     */
    public static UnaryOperator<Contents> oneBehind() {
        return new UnaryOperator<>() {
            private Map<byte[], byte[]> former = new TreeMap<>(Arrays::compareUnsigned);

            @Override
            public Contents apply(Contents written) {
                former = written.exchange(former);
                return written;
            }
        };
    }

    private static SnapshotFile edit(SnapshotFile file, Path to, UnaryOperator<Contents> change) throws IOException {
        Contents read = new Contents();
        try (SnapshotReader reader = SnapshotReader.open(file.path())) {
            reader.readAll(read);
        }
        TableFiles.verify(
                file.path(),
                new StoredState(file.path(), (key, record) -> {}),
                new MapDbStoreProvider(MapDbOptions.DEFAULTS),
                read::put);
        Contents changed = change.apply(read);
        ShardState state = changed.state;
        ShardMeta meta = Objects.requireNonNull(state.meta(), "meta");
        SnapshotContents contents = new SnapshotContents(
                SnapshotHeader.of(meta, file.position()),
                meta,
                state.sessions().freeze(),
                changed.configuration,
                state.keys(),
                state.dataBytes(),
                state.digest());
        return new SnapshotFile(
                to, file.position(), new SnapshotWriter(contents, () -> false).write(new Records(changed.records), to));
    }

    private static final class Records implements StoreCursor {
        private final Iterator<Map.Entry<byte[], byte[]>> entries;
        private Map.@Nullable Entry<byte[], byte[]> entry;

        Records(Map<byte[], byte[]> records) {
            this.entries = records.entrySet().iterator();
        }

        @Override
        public boolean next() {
            entry = entries.hasNext() ? entries.next() : null;
            return entry != null;
        }

        @Override
        public byte[] key() {
            return Objects.requireNonNull(entry).getKey();
        }

        @Override
        public byte[] record() {
            return Objects.requireNonNull(entry).getValue();
        }
    }
}
