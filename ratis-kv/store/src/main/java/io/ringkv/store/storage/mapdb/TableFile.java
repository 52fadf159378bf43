package io.ringkv.store.storage.mapdb;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.ReadWatchdog;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.Tier;
import java.io.EOFException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the bytes of a finished table with {@code pread}, and can tell whether that would wait for the disk.
 * Thread-safe.
 */
final class TableFile {
    /**
     * Copying a larger block takes longer than handing the read to another thread, and delays the other connections of
     * an event loop.
     */
    static final int PAGE_CACHE_BYTES_MAX = 8 << 10;

    private final Path path;
    private final long size;

    /**
     * With a direct executor, this is a {@code pread} that an interrupt of the reader does not close, as it would a
     * {@link FileChannel}.
     */
    private final AsynchronousFileChannel channel;

    /**
     * Closing it unmaps the file at once, so that the file's space is freed as soon as it is deleted. That takes a
     * handshake with every thread, so all native memory of a table is in this one arena.
     */
    private final Arena arena = Arena.ofShared();

    /** Only asked what is in the page cache ({@code mincore}), and never read. */
    private final MemorySegment mapping;

    /** Null unless reads must bypass the page cache. One thread may read then. */
    private @Nullable UncachedFile uncached;

    TableFile(Path path, boolean isUncached) throws IOException {
        this.path = path;
        try (FileChannel file = FileChannel.open(path)) {
            this.size = file.size();
            if (size % MapDbOptions.MIN_GROWTH_BYTES != 0) {
                throw new StoreException("STORE_CORRUPT: " + path + " is truncated");
            }
            this.mapping = file.map(FileChannel.MapMode.READ_ONLY, 0, size, arena);
        }
        try {
            this.channel = AsynchronousFileChannel.open(
                    path, Set.of(StandardOpenOption.READ), MoreExecutors.newDirectExecutorService());
        } catch (IOException e) {
            arena.close();
            throw e;
        }
        ConnectionBudget.countTables(1);
        try {
            this.uncached = isUncached ? new UncachedFile(path, arena) : null;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    Path path() {
        return path;
    }

    long size() {
        return size;
    }

    /** See {@link UncachedFile#readRest}. */
    void readRest() throws IOException {
        if (uncached != null) {
            uncached.readRest();
        }
    }

    byte[] read(long offset, int size, Tier tier) throws IOException {
        if (tier == Tier.HEAP || (tier == Tier.PAGE_CACHE && !isInPageCache(offset, size))) {
            throw new NotInMemoryException();
        }
        byte[] bytes = new byte[size];
        fill(ByteBuffer.wrap(bytes), offset, size);
        return bytes;
    }

    private boolean isInPageCache(long offset, int size) {
        try {
            return size <= PAGE_CACHE_BYTES_MAX
                    && offset + size <= mapping.byteSize()
                    && mapping.asSlice(offset, size).isLoaded();
        } catch (IllegalStateException closed) {
            // The caller repeats the read on the disk tier, which reports the closed file.
            return false;
        }
    }

    /** Reads at least this many bytes into an empty buffer. */
    private void fill(ByteBuffer buffer, long offset, int least) throws IOException {
        try (ReadWatchdog.Read unused = new ReadWatchdog.Read(path)) {
            while (buffer.position() < least) {
                long at = offset + buffer.position();
                int read = uncached != null
                        ? uncached.read(buffer, at)
                        : Objects.requireNonNull(Futures.getDone(channel.read(buffer, at)));
                if (read < 0) {
                    throw new EOFException("it ends before byte " + (offset + least));
                }
            }
        } catch (ExecutionException e) {
            throw new IOException(String.valueOf(e.getCause()), e);
        }
    }

    /**
     * Serves consecutive blocks from one larger read. It starts with no readahead, so a short scan reads only its
     * blocks. Not thread-safe.
     */
    final class ReadAhead {
        private static final int BYTES_MAX = 64 << 10;

        private ByteBuffer buffer = ByteBuffer.allocate(0);
        private long bufferAt;
        private final boolean reverse;

        ReadAhead(boolean reverse) {
            this.reverse = reverse;
        }

        byte[] take(long offset, int size) throws IOException {
            if (offset < bufferAt && !reverse) {
                // MapDB fills the gap at the end of an earlier page with a later record.
                return read(offset, size, Tier.DISK);
            }
            if (offset < bufferAt || offset + size > bufferAt + buffer.position()) {
                int wanted = Math.max(size, Math.min(BYTES_MAX, 2 * buffer.capacity()));
                buffer = wanted > buffer.capacity() ? ByteBuffer.allocate(wanted) : buffer.clear();
                bufferAt = reverse ? Math.max(0, offset + size - buffer.capacity()) : offset;
                try {
                    fill(buffer, bufferAt, (int) (offset - bufferAt) + size);
                } catch (IOException e) {
                    // The bad sector may lie outside this block.
                    return read(offset, size, Tier.DISK);
                }
            }
            int start = (int) (offset - bufferAt);
            return Arrays.copyOfRange(buffer.array(), start, start + size);
        }
    }

    /** A read that races with this fails with an exception. */
    synchronized void close() {
        if (!channel.isOpen()) {
            return;
        }
        ConnectionBudget.countTables(-1);
        try (arena;
                UncachedFile _ = uncached) {
            channel.close();
        } catch (IOException ignored) {
            // The file was only read, and the descriptor is released in any case.
        }
    }
}
