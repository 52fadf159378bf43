package io.ringkv.store.storage.mapdb;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import java.io.File;
import java.nio.ByteBuffer;
import org.mapdb.DataInput2;
import org.mapdb.Store;
import org.mapdb.StoreDirect;
import org.mapdb.volume.Volume;
import org.mapdb.volume.VolumeFactory;

/** MapDB's view of the file of a table. It reduces MapDB's accesses to those of byte arrays. */
abstract class TableVolume extends Volume {
    private final File file;
    private final int growthBytes;

    TableVolume(File file, int growthBytes) {
        this.file = file;
        this.growthBytes = growthBytes;
    }

    /**
     * Opens MapDB without its locks: one thread writes a file, and it never changes afterwards. The data directory has
     * a file lock.
     *
     * @param checksHeader whether to refuse a file whose header has a wrong checksum. Reads need almost nothing of the
     *     header.
     */
    final Store openStore(boolean checksHeader) {
        return new StoreDirect(
                file.toString(),
                VolumeFactory.wrap(this, /* exists= */ isReadOnly()),
                isReadOnly(),
                /* fileLockWait= */ -1,
                /* isThreadSafe= */ false,
                /* concShift= */ 0,
                growthBytes,
                /* allocateStartSize= */ 0,
                /* fileDeleteAfterClose= */ false,
                /* fileDeleteAfterOpen= */ false,
                /* checksum= */ false,
                /* checksumHeader= */ true,
                /* checksumHeaderBypass= */ !checksHeader,
                /* fileSyncDisable= */ false);
    }

    byte[] get(long offset, int size) {
        byte[] bytes = new byte[size];
        getData(offset, bytes, 0, size);
        return bytes;
    }

    private void put(long offset, byte[] bytes) {
        putData(offset, bytes, 0, bytes.length);
    }

    @Override
    public final void putData(long offset, ByteBuffer source) {
        byte[] bytes = new byte[source.remaining()];
        source.get(bytes);
        put(offset, bytes);
    }

    @Override
    public void putLong(long offset, long value) {
        put(offset, Longs.toByteArray(value));
    }

    @Override
    public final void putInt(long offset, int value) {
        put(offset, Ints.toByteArray(value));
    }

    @Override
    public final void putByte(long offset, byte value) {
        put(offset, new byte[] {value});
    }

    @Override
    public long getLong(long offset) {
        return Longs.fromByteArray(get(offset, Long.BYTES));
    }

    @Override
    public int getInt(long offset) {
        return Ints.fromByteArray(get(offset, Integer.BYTES));
    }

    @Override
    public final byte getByte(long offset) {
        return get(offset, 1)[0];
    }

    @Override
    public final DataInput2 getDataInput(long offset, int size) {
        return new DataInput2.ByteArray(get(offset, size));
    }

    @Override
    public final void truncate(long size) {
        throw new UnsupportedOperationException("A table is written once.");
    }

    @Override
    public final int sliceSize() {
        return growthBytes;
    }

    @Override
    public final boolean isSliced() {
        return true;
    }

    @Override
    public final File getFile() {
        return file;
    }

    @Override
    public final boolean getFileLocked() {
        return false;
    }
}
