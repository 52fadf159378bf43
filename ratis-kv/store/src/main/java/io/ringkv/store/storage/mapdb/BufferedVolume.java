package io.ringkv.store.storage.mapdb;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mapdb.DBException;
import org.mapdb.DataIO;

/**
 * The file of a table while it is written, behind a few pages on the heap. MapDB's own volumes either make a system
 * call for every number, or map the file. A write to a mapping can wait for a busy disk in a page fault, and a garbage
 * collection then stops the whole process until it ends. Not thread-safe.
 */
final class BufferedVolume extends TableVolume {
    /** Offsets are shifted, because the C1 JIT compiler calls into the JVM to divide a long. */
    private static final int PAGE_BITS = 16;

    private static final int PAGE_BYTES = 1 << PAGE_BITS;

    /** What a file system allocates at once. */
    private static final int BLOCK_BYTES = 4 << 10;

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

    private final RandomAccessFile access;

    /** By number, the least recently used first. */
    private final Map<Integer, Page> pages = new LinkedHashMap<>(2 * PAGES_MAX, 1, true);

    /** The other pages are holes in the file. */
    private final BitSet stored = new BitSet();

    private long length;

    /** Creates a file whose length is a multiple of {@code growthBytes}. */
    BufferedVolume(File file, int growthBytes) throws IOException {
        super(file, growthBytes);
        this.access = new RandomAccessFile(file, "rw");
    }

    private void transfer(long offset, int size, Transfer transfer) {
        for (int done = 0; done < size; ) {
            int inPage = inPage(offset + done);
            int part = Math.min(size - done, PAGE_BYTES - inPage);
            transfer.run(pageAt(offset + done), inPage, done, part);
            done += part;
        }
    }

    private static int inPage(long offset) {
        return (int) offset & (PAGE_BYTES - 1);
    }

    private Page pageAt(long offset) {
        int number = (int) (offset >>> PAGE_BITS);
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
            if (stored.get(number)) {
                access.seek((long) number * PAGE_BYTES);
                access.write(page.bytes);
            } else {
                writeKeepingHoles((long) number * PAGE_BYTES, page.bytes);
            }
            stored.set(number);
            page.isDirty = false;
        }
    }

    /** Leaves out the blocks of zeros, which are most of a small table. */
    private void writeKeepingHoles(long offset, byte[] bytes) throws IOException {
        int from = 0;
        for (int at = 0; at <= PAGE_BYTES; at += BLOCK_BYTES) {
            if (at == PAGE_BYTES || Arrays.equals(bytes, at, at + BLOCK_BYTES, ZEROS, 0, BLOCK_BYTES)) {
                if (from < at) {
                    access.seek(offset + from);
                    access.write(bytes, from, at - from);
                }
                from = at + BLOCK_BYTES;
            }
        }
        if (access.length() < offset + PAGE_BYTES) {
            access.setLength(offset + PAGE_BYTES);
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

    /** MapDB checksums its header of 32 KiB four bytes at a time, twice for each table. */
    @Override
    public int getInt(long offset) {
        return inPage(offset) <= PAGE_BYTES - Integer.BYTES
                ? DataIO.getInt(pageAt(offset).bytes, inPage(offset))
                : super.getInt(offset);
    }

    /** MapDB reads and writes several numbers for each record, so those within one page are not copied. */
    @Override
    public long getLong(long offset) {
        return inPage(offset) <= PAGE_BYTES - Long.BYTES
                ? DataIO.getLong(pageAt(offset).bytes, inPage(offset))
                : super.getLong(offset);
    }

    @Override
    public void putLong(long offset, long value) {
        if (inPage(offset) <= PAGE_BYTES - Long.BYTES) {
            Page page = pageAt(offset);
            DataIO.putLong(page.bytes, inPage(offset), value);
            page.isDirty = true;
        } else {
            super.putLong(offset, value);
        }
    }

    @Override
    public void clear(long start, long end) {
        transfer(start, (int) (end - start), (page, inPage, done, part) -> {
            page.isDirty |= !Arrays.equals(page.bytes, inPage, inPage + part, ZEROS, 0, part);
            System.arraycopy(ZEROS, 0, page.bytes, inPage, part);
        });
    }

    @Override
    public void ensureAvailable(long offset) {
        length = Math.max(length, (offset + sliceSize() - 1) / sliceSize() * sliceSize());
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
    public long length() {
        return length;
    }

    @Override
    public boolean isReadOnly() {
        return false;
    }
}
