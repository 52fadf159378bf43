package io.ringkv.server.storage.mapdb;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.mapdb.DBException;
import org.mapdb.Store;
import org.mapdb.StoreDirect;
import org.mapdb.volume.ByteBufferVol;
import org.mapdb.volume.VolumeFactory;

/**
 * The file of a table while it is written: a memory-mapped file that grows in small steps but needs few mappings. MapDB's own volume maps each step separately,
 * and Linux allows a process about 65 000 mappings ({@code vm.max_map_count}). Here each mapping is as large as all
 * before it, up to 1 GiB, and the last one reaches beyond the end of the file.
 *
 * <p>Growth writes zeros, because touching a mapped page that the disk has no room for crashes the process. Thread-safe.
 */
final class MappedVolume extends ByteBufferVol {

    private static final int MAX_MAPPING_BYTES = 1 << 30;
    private static final byte[] ZEROS = new byte[64 << 10];

    private final File file;
    private final RandomAccessFile access;
    private final List<MappedByteBuffer> mappings = new ArrayList<>();
    private long mappedBytes;

    /** Creates a file that grows by 2 to the power of {@code growthShift} bytes at a time. */
    MappedVolume(File file, int growthShift) throws IOException {
        super(false, growthShift, true);
        this.file = file;
        this.access = new RandomAccessFile(file, "rw");
    }

    /** Without MapDB's locks: one thread writes a file, and it never changes afterwards. The data directory has a file lock. */
    Store openStore() {
        return new StoreDirect(
                file.toString(),
                VolumeFactory.wrap(this, false),
                false,
                -1,
                false,
                0,
                sliceSize,
                0,
                false,
                false,
                false,
                true,
                false,
                false);
    }

    @Override
    public void ensureAvailable(long offset) {
        growLock.lock();
        try {
            long length = (long) slices.length << sliceShift;
            if (offset > length) {
                grow(length, offset);
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        } finally {
            growLock.unlock();
        }
    }

    private void grow(long oldLength, long leastLength) throws IOException {
        int count = (int) ((leastLength + sliceSize - 1) >>> sliceShift);
        long length = (long) count << sliceShift;
        access.seek(oldLength);
        for (long at = oldLength; at < length; at += ZEROS.length) {
            access.write(ZEROS, 0, (int) Math.min(ZEROS.length, length - at));
        }
        ByteBuffer[] grown = Arrays.copyOf(slices, count);
        for (int i = slices.length; i < count; i++) {
            long start = (long) i << sliceShift;
            if (start == mappedBytes) {
                addMapping(length);
            }
            MappedByteBuffer last = mappings.get(mappings.size() - 1);
            grown[i] = last.slice((int) (start - (mappedBytes - last.capacity())), sliceSize);
        }
        slices = grown;
    }

    private void addMapping(long length) throws IOException {
        long size = Math.min(MAX_MAPPING_BYTES, Math.max(mappedBytes, length - mappedBytes));
        mappings.add(access.getChannel().map(FileChannel.MapMode.READ_WRITE, mappedBytes, size));
        mappedBytes += size;
        if (mappedBytes > length) {
            // Mapping has extended the file by a hole, which would later be taken for allocated space.
            access.setLength(length);
        }
    }

    @Override
    public void sync() {
        growLock.lock();
        try {
            mappings.forEach(MappedByteBuffer::force);
        } catch (UncheckedIOException e) {
            throw new DBException.VolumeIOError(e.getCause());
        } finally {
            growLock.unlock();
        }
    }

    /** Unmaps a file now and not at some garbage collection, so that its space is freed as soon as it is deleted. */
    static void release(MappedByteBuffer mapping) {
        unmap(mapping);
    }

    @Override
    public void close() {
        if (!closed.compareAndSet(false, true)) {
            return;
        }
        growLock.lock();
        try {
            slices = new ByteBuffer[0];
            mappings.forEach(MappedVolume::release);
            mappings.clear();
            access.close();
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        } finally {
            growLock.unlock();
        }
    }

    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("A store is written once.");
    }

    @Override
    public long length() {
        return file.length();
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }

    @Override
    public File getFile() {
        return file;
    }

    @Override
    public boolean getFileLocked() {
        return false;
    }
}
