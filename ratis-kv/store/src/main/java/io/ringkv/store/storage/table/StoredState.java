package io.ringkv.store.storage.table;

import io.ringkv.shard.InternalKey;
import io.ringkv.shard.SessionCodec;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.ShardState;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import io.ringkv.store.storage.snapshot.SnapshotCorruptException;
import io.ringkv.store.storage.snapshot.SnapshotHeader;
import io.ringkv.store.storage.snapshot.SnapshotReader;
import io.ringkv.store.storage.snapshot.SnapshotVisitor;
import io.ringkv.store.storage.snapshot.TableList;
import io.ringkv.store.storage.snapshot.VitalRecords;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state in a snapshot or manifest, checked against its digest. Of a manifest, only the file itself has been read.
 */
public final class StoredState {
    private final ShardState state = new ShardState();
    private final SnapshotHeader header;
    private byte[] configuration = {};
    private @Nullable TableList tables;
    private @Nullable VitalRecords vital;
    private final List<TableList.Range> slices = new ArrayList<>();

    /** @param records takes the records that are in the file, in order */
    public StoredState(Path file, BiConsumer<byte[], byte[]> records) throws IOException {
        try (SnapshotReader reader = SnapshotReader.open(file)) {
            header = reader.header();
            reader.readAll(new Visitor(records));
            if (tables != null) {
                state.restoreRecords(tables.recordDigest(), reader.keys(), reader.dataBytes());
                state.restoreInternalCounts(tables.counts());
            }
            if (!reader.digest().equals(state.digest()) || reader.dataBytes() != state.dataBytes()) {
                throw new SnapshotCorruptException(
                        file, "its contents have the digest " + state.digest() + ", not " + reader.digest());
            }
        }
    }

    public SnapshotHeader header() {
        return header;
    }

    public ShardState state() {
        return state;
    }

    /** The Raft configuration, opaque; empty if the file has none. */
    public byte[] configuration() {
        return configuration;
    }

    /** The tables that hold the records, newest first; none if the file holds them. */
    public List<TableList.Name> tables() {
        return tables == null ? List.of() : tables.tables();
    }

    /** Whether this is a {@linkplain SnapshotKind#SPARE spare} snapshot. */
    public boolean isSpare() {
        return !tables().isEmpty() && tables().get(0).number() == TableList.Name.IN_NO_STORE;
    }

    /** Arranges the opened {@link #tables} as the manifest says. */
    List<Run> runs(List<Table> opened) {
        if (slices.isEmpty()) {
            return Run.group(opened.stream().map(Slice::whole).toList());
        }
        slices.forEach(slice -> opened.get(slice.table()).obsoleteEntries.set(slice.obsoleteEntries()));
        return Run.group(slices.stream()
                .map(slice -> new Slice(opened.get(slice.table()), new KeyRange(slice.from(), slice.end())))
                .toList());
    }

    public Checkpoint checkpoint() {
        return Checkpoint.of(state, header.position(), configuration, tables == null ? VitalRecords.of(state) : vital);
    }

    /** Null if the file has none. */
    public @Nullable VitalRecords vital() {
        return vital;
    }

    /** Restores the part of a manifest's state that is an index of records. */
    public void index(Layers layers) {
        if (tables != null) {
            index(layers.cursor(new KeyRange(new byte[] {InternalKey.INTENT}, new byte[] {InternalKey.META + 1})));
            index(layers.cursor(new KeyRange(new byte[] {InternalKey.LEASE}, new byte[] {InternalKey.KEYSPACE + 1})));
        }
    }

    private void index(StoreCursor cursor) {
        while (cursor.next()) {
            state.cache(cursor.key(), cursor.record(), true);
        }
    }

    private final class Visitor implements SnapshotVisitor {
        private final BiConsumer<byte[], byte[]> records;

        Visitor(BiConsumer<byte[], byte[]> records) {
            this.records = records;
        }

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
            state.countRecord(key, null, record);
            records.accept(key, record);
        }

        @Override
        public void tables(TableList list) {
            tables = list;
        }

        @Override
        public void slice(TableList.Range slice) {
            slices.add(slice);
        }

        @Override
        public void vital(VitalRecords repeated) {
            vital = repeated;
        }
    }
}
