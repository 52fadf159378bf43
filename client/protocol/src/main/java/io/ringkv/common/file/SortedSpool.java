package io.ringkv.common.file;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Sorts more records than fit into memory. Records with equal keys keep their order. Sorted runs go to a temporary file
 * that has no name, so a crash leaves nothing behind; a single run needs no file.
 */
public final class SortedSpool implements Closeable {
    /** The memory for one run, and for the buffers that merge the runs. */
    public static final int RUN_BYTES = 8 << 20;

    /** What a record takes on the heap besides its key and value. */
    public static final int RECORD_BYTES = 72;

    private static final int BUFFER_BYTES_MIN = 512;
    private static final int CURSOR_BUFFER_BYTES = 2 << 10;
    private static final int BUFFER_BYTES_MAX = 64 << 10;

    /**
     * Where the file goes.
     *
     * @param hasRoom whether the disk may take this many more bytes
     */
    public record Disk(Path directory, LongPredicate hasRoom) {
        /** Uses the directory until a write fails. */
        public static Disk of(Path directory) {
            return new Disk(directory, bytes -> true);
        }

        /** Java ignores TMPDIR, and its default is often too small for the data, or in memory. */
        public static Disk temporary(Map<String, String> environment) {
            String variable = environment.getOrDefault("TMPDIR", "");
            return of(Path.of(variable.isEmpty() ? System.getProperty("java.io.tmpdir") : variable));
        }
    }

    /** Receives records in the order of their keys. */
    public interface Visitor {
        void visit(byte[] key, byte[] value) throws IOException;
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared or hashed
    private record Item(byte[] key, byte[] value) {}

    private final Disk disk;
    private final int runBytes;
    private final List<Item> items = new ArrayList<>();
    private final List<Long> runEnds = new ArrayList<>();
    private long itemBytes;
    private @Nullable FileChannel file;

    public SortedSpool(Disk disk, int runBytes) {
        this.disk = disk;
        this.runBytes = runBytes;
    }

    public void add(byte[] key, byte[] value) throws IOException {
        items.add(new Item(key, value));
        itemBytes += RECORD_BYTES + key.length + value.length;
        if (itemBytes >= runBytes) {
            spill();
        }
    }

    private void sort() {
        items.sort(Comparator.comparing(Item::key, Arrays::compareUnsigned));
    }

    /** Moves the records that are in memory to the file. */
    public void spill() throws IOException {
        if (items.isEmpty()) {
            return;
        }
        if (!disk.hasRoom.test(itemBytes)) {
            throw RingKvException.builder(ErrorCode.UNAVAILABLE)
                    .sentence("The disk of " + disk.directory + " has no room for a temporary copy of the keys")
                    .advice("Free space there, or use another node")
                    .build();
        }
        if (file == null) {
            file = FileChannel.open(
                    Files.createTempFile(disk.directory, "ringkv-sort-", ".tmp"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE);
        }
        sort();
        DataOutputStream out =
                new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES_MAX));
        for (Item item : items) {
            out.writeInt(item.key.length);
            out.writeInt(item.value.length);
            out.write(item.key);
            out.write(item.value);
        }
        out.flush();
        runEnds.add(file.position());
        items.clear();
        itemBytes = 0;
    }

    /** Visits all records. It may be called more than once. */
    public void forEach(Visitor visitor) throws IOException {
        if (file == null) {
            sort();
            for (Item item : items) {
                visitor.visit(item.key, item.value);
            }
            return;
        }
        spill();
        Cursor cursor = new Cursor(Math.max(BUFFER_BYTES_MIN, Math.min(BUFFER_BYTES_MAX, runBytes / runEnds.size())));
        cursor.refresh();
        for (byte[] key = cursor.key(); key != null; key = cursor.key()) {
            visitor.visit(key, cursor.take());
        }
    }

    /** Returns a cursor with small buffers, which has no records until it is refreshed. */
    public Cursor cursor() {
        return new Cursor(CURSOR_BUFFER_BYTES);
    }

    /** Reads records in key order. Except during {@link #refresh}, another thread may add to the spool. */
    public final class Cursor {
        private final PriorityQueue<Run> runs =
                new PriorityQueue<>(Comparator.<Run, byte[]>comparing(run -> run.key, Arrays::compareUnsigned)
                        .thenComparingLong(run -> run.end));
        private final int bufferBytes;
        private int opened;

        private Cursor(int bufferBytes) {
            this.bufferBytes = bufferBytes;
        }

        /** Takes in the records that were added since the last call. */
        public void refresh() throws IOException {
            spill();
            for (; opened < runEnds.size(); opened++) {
                long start = opened == 0 ? 0 : runEnds.get(opened - 1);
                advance(new Run(Objects.requireNonNull(file), start, runEnds.get(opened), bufferBytes));
            }
        }

        /** The lowest key that was not taken; null if there is none. */
        public byte @Nullable [] key() {
            return runs.isEmpty() ? null : runs.element().key;
        }

        /** Returns the value of that key, and moves on. */
        public byte[] take() throws IOException {
            Run run = runs.remove();
            byte[] value = run.take(run.valueBytes);
            advance(run);
            return value;
        }

        private void advance(Run run) throws IOException {
            if (run.advance()) {
                runs.add(run);
            }
        }
    }

    @Override
    public void close() {
        try {
            if (file != null) {
                file.close();
            }
        } catch (IOException ignored) {
            // The content is no longer needed.
        }
    }

    /** Fills the rest of a buffer from this position of a file. */
    public static void readFully(FileChannel file, ByteBuffer into, long position) throws IOException {
        long start = position - into.position();
        int limit = into.limit();
        while (into.position() < limit) {
            // The JDK keeps a native buffer of the largest size that a thread has ever read.
            into.limit(Math.min(limit, into.position() + BUFFER_BYTES_MAX));
            if (file.read(into, start + into.position()) < 0) {
                throw new EOFException("The file ends at byte " + (start + into.position()));
            }
        }
    }

    /** Holds only the key of its next record, because the values of all runs together may be too large. */
    private static final class Run {
        private final FileChannel file;
        private final long end;
        private final ByteBuffer buffer;
        private long unread;
        private byte[] key = new byte[0];
        private int valueBytes;

        Run(FileChannel file, long start, long end, int bufferBytes) {
            this.file = file;
            this.unread = start;
            this.end = end;
            this.buffer = ByteBuffer.allocate(bufferBytes).flip();
        }

        boolean advance() throws IOException {
            if (unread == end && !buffer.hasRemaining()) {
                return false;
            }
            ByteBuffer sizes = ByteBuffer.wrap(take(2 * Integer.BYTES));
            key = take(sizes.getInt());
            valueBytes = sizes.getInt();
            return true;
        }

        byte[] take(int size) throws IOException {
            byte[] bytes = new byte[size];
            int buffered = Math.min(size, buffer.remaining());
            int missing = size - buffered;
            buffer.get(bytes, 0, buffered);
            if (missing >= buffer.capacity()) {
                readFully(file, ByteBuffer.wrap(bytes, buffered, missing), unread);
                unread += missing;
            } else if (missing > 0) {
                readFully(file, buffer.clear().limit((int) Math.min(buffer.capacity(), end - unread)), unread);
                unread += buffer.flip().remaining();
                buffer.get(bytes, buffered, missing);
            }
            return bytes;
        }
    }
}
