package io.ringkv.store.storage.mapdb;

import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.BitSet;

/** Reads a file from the disk and not from the page cache, where the file system has direct I/O. Not thread-safe. */
final class UncachedFile implements Closeable {
    /** Direct I/O has no readahead, so each read is large. It divides the size of any MapDB file. */
    private static final int WINDOW_BYTES = 256 << 10;

    private final FileChannel channel;
    private final ByteBuffer window;
    private final BitSet visited = new BitSet();
    private int current = -1;

    /** @param arena holds the buffer; close it after this file */
    UncachedFile(Path path, Arena arena) throws IOException {
        this.window = arena.allocate(WINDOW_BYTES, WINDOW_BYTES).asByteBuffer();
        this.channel = open(path);
    }

    private static FileChannel open(Path path) throws IOException {
        try {
            // The compiler warns of this class, and that warning cannot be suppressed.
            Object direct = Class.forName("com.sun.nio.file.ExtendedOpenOption")
                    .getField("DIRECT")
                    .get(null);
            if (WINDOW_BYTES % Math.max(1, Files.getFileStore(path).getBlockSize()) == 0) {
                return FileChannel.open(path, StandardOpenOption.READ, (OpenOption) direct);
            }
        } catch (IOException | ReflectiveOperationException | UnsupportedOperationException noDirectIo) {
            // Any other cause makes the next line fail too.
        }
        return FileChannel.open(path);
    }

    /** Like {@link FileChannel#read(ByteBuffer, long)}. */
    int read(ByteBuffer target, long offset) throws IOException {
        load((int) (offset / WINDOW_BYTES));
        int from = (int) (offset % WINDOW_BYTES);
        int bytes = Math.min(target.remaining(), window.position() - from);
        if (bytes <= 0) {
            return -1;
        }
        target.put(window.slice(from, bytes));
        return bytes;
    }

    private void load(int number) throws IOException {
        if (number != current) {
            current = -1;
            window.clear();
            while (window.hasRemaining()
                    && channel.read(window, (long) number * WINDOW_BYTES + window.position()) > 0) {
                visited.set(number);
            }
            current = number;
        }
    }

    /**
     * Reads all that has not been read. A transfer sends the whole file, so a bad sector matters even where no record
     * is.
     */
    void readRest() throws IOException {
        for (int number = 0; (long) number * WINDOW_BYTES < channel.size(); number++) {
            if (!visited.get(number)) {
                load(number);
            }
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
