package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import kotlin.collections.LongIterator;
import org.jspecify.annotations.Nullable;
import org.mapdb.DBException;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.StoreBinary;
import org.mapdb.StoreBinaryGetLong;

/**
 * A MapDB store that appends a checksum to every record (tree node or big record) and verifies it on every read. MapDB
 * has no record checksums, and disk or memory faults can change mapped memory while the server runs.
 *
 * <p>Invariant: no byte of a record is interpreted before its checksum is verified. The checksum includes the record
 * id, which also detects a corrupt pointer to another intact record. It cannot detect a write that the disk silently
 * lost; the state digest, which is recomputed with every snapshot, does.
 *
 * <p>As thread-safe as the underlying store.
 */
final class ChecksummedStore implements StoreBinary {

    private static final int CHECKSUM_BYTES = Integer.BYTES;
    private static final long SPREAD = 0x9e3779b97f4a7c15L;
    private static final int COPY_BYTES = 8192;
    private static final ThreadLocal<byte[]> COPY = ThreadLocal.withInitial(() -> new byte[COPY_BYTES]);

    private final StoreBinary store;

    ChecksummedStore(StoreBinary store) {
        this.store = store;
    }

    private static int bind(CRC32C crc, long recid) {
        return (int) crc.getValue() ^ (int) ((recid * SPREAD) >>> Integer.SIZE);
    }

    /** Returns an input over a verified copy on the heap, which is valid until this thread reads another record. */
    @SuppressWarnings("ThreadPriorityCheck") // The yield is not a scheduling hint.
    private static DataInput2 verified(long recid, DataInput2 input, int size) {
        if (size < CHECKSUM_BYTES) {
            throw damaged(recid, "it has " + size + " bytes");
        }
        int length = size - CHECKSUM_BYTES;
        ByteBuffer mapped = input.internalByteBuffer();
        byte[] bytes = mapped == null ? input.internalByteArray() : copy(mapped, input.getPos(), size);
        int from = mapped == null ? input.getPos() : 0;
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, length);
        if (DataIO.getInt(bytes, from + length) != bind(crc, recid)) {
            // If the file was truncated, make the JVM raise its pending error here rather than in unrelated code.
            Thread.yield();
            throw damaged(recid, "its checksum is wrong");
        }
        return new DataInput2.ByteArray(bytes, from);
    }

    /**
     * If a mapped file has been truncated, copying from it throws an {@code InternalError}, whereas checksumming it in
     * place crashes the process.
     */
    private static byte[] copy(ByteBuffer mapped, int from, int size) {
        byte[] copy = size <= COPY_BYTES ? COPY.get() : new byte[size];
        // That error may be raised late, and an earlier copy of the record must not pass for this one meanwhile.
        DataIO.putInt(copy, size - CHECKSUM_BYTES, 0);
        mapped.get(from, copy, 0, size);
        return copy;
    }

    private static DBException damaged(long recid, String how) {
        return new DBException.DataCorruption("STORE_CORRUPT: record " + recid + " is damaged: " + how);
    }

    /** Writes and reads one record with its checksum. */
    private record Checked<R>(long recid, Serializer<R> serializer) implements Serializer<R> {
        @Override
        public void serialize(DataOutput2 out, R value) throws IOException {
            int from = out.pos;
            serializer.serialize(out, value);
            CRC32C crc = new CRC32C();
            crc.update(out.buf, from, out.pos - from);
            out.writeInt(bind(crc, recid));
        }

        @Override
        public R deserialize(DataInput2 input, int available) throws IOException {
            return serializer.deserialize(verified(recid, input, available), available - CHECKSUM_BYTES);
        }

        @Override
        public boolean isTrusted() {
            return serializer.isTrusted();
        }

        @Override
        public boolean equals(R first, R second) {
            return serializer.equals(first, second);
        }
    }

    @Override
    public long getBinaryLong(long recid, StoreBinaryGetLong reader) {
        return store.getBinaryLong(
                recid, (input, size) -> reader.get(verified(recid, input, size), size - CHECKSUM_BYTES));
    }

    @Override
    public <R> @Nullable R get(long recid, Serializer<R> serializer) {
        return store.get(recid, new Checked<>(recid, serializer));
    }

    /** Allocates the record id first, because it is part of the checksum. */
    @Override
    public <R> long put(@Nullable R value, Serializer<R> serializer) {
        if (value == null) {
            return store.put(null, serializer);
        }
        long recid = store.preallocate();
        store.update(recid, value, new Checked<>(recid, serializer));
        return recid;
    }

    @Override
    public <R> void update(long recid, @Nullable R value, Serializer<R> serializer) {
        store.update(recid, value, new Checked<>(recid, serializer));
    }

    @Override
    public <R> boolean compareAndSwap(long recid, @Nullable R expected, @Nullable R value, Serializer<R> serializer) {
        return store.compareAndSwap(recid, expected, value, new Checked<>(recid, serializer));
    }

    @Override
    public <R> void delete(long recid, Serializer<R> serializer) {
        store.delete(recid, new Checked<>(recid, serializer));
    }

    @Override
    public long preallocate() {
        return store.preallocate();
    }

    @Override
    public void commit() {
        store.commit();
    }

    @Override
    public void compact() {
        store.compact();
    }

    @Override
    public void close() {
        store.close();
    }

    @Override
    public boolean isClosed() {
        return store.isClosed();
    }

    @Override
    public void verify() {
        store.verify();
    }

    @Override
    public boolean isReadOnly() {
        return store.isReadOnly();
    }

    @Override
    public boolean fileLoad() {
        return store.fileLoad();
    }

    @Override
    public LongIterator getAllRecids() {
        return store.getAllRecids();
    }

    @Override
    public Iterable<String> getAllFiles() {
        return store.getAllFiles();
    }

    @Override
    public boolean isThreadSafe() {
        return store.isThreadSafe();
    }

    @Override
    public void checkThreadSafe() {
        store.checkThreadSafe();
    }
}
