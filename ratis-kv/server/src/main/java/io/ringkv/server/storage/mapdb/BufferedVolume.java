package io.ringkv.server.storage.mapdb;

import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mapdb.DBException;
import org.mapdb.DataInput2;
import org.mapdb.Store;
import org.mapdb.StoreDirect;
import org.mapdb.volume.Volume;
import org.mapdb.volume.VolumeFactory;

/**
 * The file of a table while it is written, behind a few pages on the heap. MapDB's own volumes either make a system call for every number, or
 * map the file. A write to a mapping can wait for a busy disk in a page fault, and a garbage collection then stops the whole process until it
 * ends. Not thread-safe.
 */
final class BufferedVolume extends Volume {
    private static final int PAGE_BYTES = 64 << 10;

    /** MapDB writes its header, the end of its index, a few lists of free space, and the end of the file. */
    private static final int PAGES_MAX = 8;

    /** Copying these is fast with every JIT compiler, unlike a loop or {@link Arrays#fill}. */
    private static final byte[] ZEROS = new byte[PAGE_BYTES];

    private static final class Page {
        private final byte[] bytes;
        private boolean isDirty;

        Page(byte[] bytes) {
            this.bytes = bytes;
        }
    }

    /** Copies between a page and the caller's bytes, of which {@code done} are dealt with. */
    private interface Transfer {
        void run(Page page, int inPage, int done, int length);
    }

    private final File file;
    private final RandomAccessFile access;
    private final int growthBytes;

    /** By number, the least recently used first. */
    private final Map<Integer, Page> pages = new LinkedHashMap<>(2 * PAGES_MAX, 1, true);

    /** The other pages are holes in the file. */
    private final BitSet stored = new BitSet();

    private long length;

    /** Creates a file whose length is a multiple of {@code growthBytes}. */
    BufferedVolume(File file, int growthBytes) throws IOException {
        this.file = file;
        this.growthBytes = growthBytes;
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
                growthBytes,
                0,
                false,
                false,
                false,
                true,
                false,
                false);
    }

    private void transfer(long offset, int size, Transfer transfer) {
        for (int done = 0; done < size; ) {
            int inPage = (int) ((offset + done) % PAGE_BYTES);
            int part = Math.min(size - done, PAGE_BYTES - inPage);
            transfer.run(page((int) ((offset + done) / PAGE_BYTES)), inPage, done, part);
            done += part;
        }
    }

    private Page page(int number) {
        Page page = pages.get(number);
        if (page != null) {
            return page;
        }
        try {
            page = new Page(pages.size() < PAGES_MAX ? new byte[PAGE_BYTES] : evict());
            if (stored.get(number)) {
                access.seek((long) number * PAGE_BYTES);
                access.readFully(page.bytes);
            }
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
        pages.put(number, page);
        return page;
    }

    /** Returns the zeroed array of the evicted page. */
    private byte[] evict() throws IOException {
        Map.Entry<Integer, Page> eldest = pages.entrySet().iterator().next();
        byte[] bytes = eldest.getValue().bytes;
        write(eldest.getKey(), eldest.getValue());
        pages.remove(eldest.getKey());
        System.arraycopy(ZEROS, 0, bytes, 0, bytes.length);
        return bytes;
    }

    private void write(int number, Page page) throws IOException {
        if (page.isDirty) {
            access.seek((long) number * PAGE_BYTES);
            access.write(page.bytes);
            stored.set(number);
            page.isDirty = false;
        }
    }

    @Override
    public void putData(long offset, byte[] source, int from, int size) {
        transfer(offset, size, (page, inPage, done, part) -> {
            System.arraycopy(source, from + done, page.bytes, inPage, part);
            page.isDirty = true;
        });
    }

    @Override
    public void getData(long offset, byte[] target, int from, int size) {
        transfer(
                offset,
                size,
                (page, inPage, done, part) -> System.arraycopy(page.bytes, inPage, target, from + done, part));
    }

    @Override
    public void clear(long start, long end) {
        transfer(start, (int) (end - start), (page, inPage, done, part) -> {
            page.isDirty |= !Arrays.equals(page.bytes, inPage, inPage + part, ZEROS, 0, part);
            System.arraycopy(ZEROS, 0, page.bytes, inPage, part);
        });
    }

    private void put(long offset, byte[] bytes) {
        putData(offset, bytes, 0, bytes.length);
    }

    private byte[] get(long offset, int size) {
        byte[] bytes = new byte[size];
        getData(offset, bytes, 0, size);
        return bytes;
    }

    @Override
    public void putData(long offset, ByteBuffer source) {
        byte[] bytes = new byte[source.remaining()];
        source.get(bytes);
        put(offset, bytes);
    }

    @Override
    public void putLong(long offset, long value) {
        put(offset, Longs.toByteArray(value));
    }

    @Override
    public void putInt(long offset, int value) {
        put(offset, Ints.toByteArray(value));
    }

    @Override
    public void putByte(long offset, byte value) {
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
    public byte getByte(long offset) {
        return get(offset, 1)[0];
    }

    @Override
    public DataInput2 getDataInput(long offset, int size) {
        return new DataInput2.ByteArray(get(offset, size));
    }

    @Override
    public void ensureAvailable(long offset) {
        length = Math.max(length, (offset + growthBytes - 1) / growthBytes * growthBytes);
    }

    @Override
    public void sync() {
        try {
            for (Map.Entry<Integer, Page> page : pages.entrySet()) {
                write(page.getKey(), page.getValue());
            }
            access.setLength(length);
            access.getFD().sync();
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    /** Discards what was written since the last {@link #sync}. */
    @Override
    public void close() {
        try {
            closed.set(true);
            access.close();
        } catch (IOException e) {
            throw new DBException.VolumeIOError(e);
        }
    }

    @Override
    public void truncate(long size) {
        throw new UnsupportedOperationException("A store is written once.");
    }

    @Override
    public long length() {
        return length;
    }

    @Override
    public int sliceSize() {
        return growthBytes;
    }

    @Override
    public boolean isSliced() {
        return true;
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
