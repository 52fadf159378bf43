package io.ringkv.server.storage.mapdb;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.server.storage.IndexCache;
import io.ringkv.server.storage.NotInMemoryException;
import io.ringkv.server.storage.StoreException;
import io.ringkv.server.storage.Tier;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.mapdb.DataIO;
import org.mapdb.volume.CleanerUtil;

/**
 * Reads the records of a finished {@code StoreDirect} file of MapDB 3.1 with {@code pread}. MapDB's own readers do not suit a file that is
 * not in memory: a page fault in a mapping reads far ahead, and keeps the thread from reaching a safepoint of the garbage collector. Nor can
 * they tell whether a read would wait. Thread-safe.
 */
final class MapDbFile {
    /** MapDB's index has a u64 for each record. It is spread over pages of 1 MiB, each of which starts with a header of two u64. */
    private static final int PAGE_BYTES = 1 << 20;

    private static final int PAGE_HEADER_BYTES = 16;

    /** The first index page shares its megabyte with the header of the file. */
    private static final int FIRST_PAGE_AT = 32_864;

    private static final int IDS_PER_PAGE = (PAGE_BYTES - PAGE_HEADER_BYTES) / Long.BYTES;
    private static final int IDS_IN_FIRST_PAGE = IDS_PER_PAGE - FIRST_PAGE_AT / Long.BYTES;

    /** An index value has the record's size in its upper 16 bits. A linked record starts with the index value of its next piece. */
    private static final int SIZE_SHIFT = 48;

    private static final long OFFSET_MASK = 0xffff_ffff_fff0L;
    private static final long LINKED = 8;

    /** The unit in which the index is read and cached. */
    private static final int CHUNK_BYTES = 4_096;

    /** Copying a larger block takes longer than handing the read to another thread, and delays the other connections of an event loop. */
    private static final int PAGE_CACHE_BYTES_MAX = 8 << 10;

    /** Above the largest block of any release. It stops a damaged chain of linked records. */
    private static final int RECORD_BYTES_MAX = 16 << 20;

    private final Path path;
    private final IndexCache cache;

    /** With a direct executor, this is a {@code pread} that an interrupt of the reader does not close, as it would a {@link FileChannel}. */
    private final AsynchronousFileChannel channel;

    /** Only asked what is in the page cache ({@code mincore}), and never read. */
    private final MappedByteBuffer mapping;

    /** Null unless reads must bypass the page cache. One thread may read then. */
    private @Nullable UncachedFile uncached;

    private record IndexPage(long at, IndexCache.Slots<byte[]> chunks) {}

    private volatile IndexPage[] pages;

    MapDbFile(Path path, IndexCache cache, boolean isUncached) throws IOException {
        this.path = path;
        this.cache = cache;
        this.pages = new IndexPage[] {newPage(FIRST_PAGE_AT)};
        try (FileChannel file = FileChannel.open(path)) {
            if (file.size() % PAGE_BYTES != 0) {
                throw new StoreException("STORE_CORRUPT: " + path + " is truncated");
            }
            this.mapping = file.map(FileChannel.MapMode.READ_ONLY, 0, Math.min(Integer.MAX_VALUE, file.size()));
        }
        try {
            this.channel = AsynchronousFileChannel.open(
                    path, Set.of(StandardOpenOption.READ), MoreExecutors.newDirectExecutorService());
        } catch (IOException e) {
            CleanerUtil.freeBuffer(mapping);
            throw e;
        }
        ConnectionBudget.countTables(1);
        try {
            this.uncached = isUncached ? new UncachedFile(path) : null;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    private IndexPage newPage(long at) {
        return new IndexPage(at, cache.new Slots<>(PAGE_BYTES / CHUNK_BYTES));
    }

    /**
     * Reads and verifies a block.
     *
     * @param ahead null unless the caller reads the blocks in the order of the file
     */
    Block read(long recid, Tier tier, @Nullable ReadAhead ahead) {
        try {
            long pointer = indexValue(recid, tier);
            if ((pointer & LINKED) != 0) {
                return Block.verified(readLinked(pointer, tier), recid);
            }
            long offset = pointer & OFFSET_MASK;
            int size = (int) (pointer >>> SIZE_SHIFT);
            return Block.verified(ahead == null ? bytesAt(offset, size, tier) : ahead.take(offset, size), recid);
        } catch (IOException e) {
            throw failed(e);
        }
    }

    /** See {@link UncachedFile#readRest}. */
    void readRest() {
        try {
            if (uncached != null) {
                uncached.readRest();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private StoreException failed(IOException cause) {
        return new StoreException(
                (cause.getCause() == null ? "STORE_CORRUPT: " + path + " is damaged: " : path + " cannot be read: ")
                        + cause.getMessage(),
                cause);
    }

    private long indexValue(long recid, Tier tier) throws IOException {
        long place = recid - 1 + (recid <= IDS_IN_FIRST_PAGE ? 0 : IDS_PER_PAGE - IDS_IN_FIRST_PAGE);
        IndexPage page = page((int) (place / IDS_PER_PAGE), tier);
        long at = page.at + PAGE_HEADER_BYTES + place % IDS_PER_PAGE * Long.BYTES;
        int slot = (int) (at % PAGE_BYTES / CHUNK_BYTES);
        byte[] chunk = page.chunks.get(slot);
        if (chunk == null) {
            chunk = page.chunks.put(slot, bytesAt(at - at % CHUNK_BYTES, CHUNK_BYTES, tier), CHUNK_BYTES);
        }
        return DataIO.getLong(chunk, (int) (at % CHUNK_BYTES));
    }

    /** Follows the chain of index pages. The lowest 16 bits of a link are its parity. */
    private IndexPage page(int number, Tier tier) throws IOException {
        IndexPage[] known = pages;
        while (known.length <= number) {
            long linkAt = known.length == 1 ? FIRST_PAGE_AT : known[known.length - 1].at + Long.BYTES;
            long next = DataIO.getLong(bytesAt(linkAt, Long.BYTES, tier), 0) & OFFSET_MASK & -PAGE_BYTES;
            known = Arrays.copyOf(known, known.length + 1);
            known[known.length - 1] = newPage(next);
            pages = known;
        }
        return known[number];
    }

    private byte[] readLinked(long first, Tier tier) throws IOException {
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        long pointer = first;
        while (record.size() < RECORD_BYTES_MAX) {
            byte[] piece = bytesAt(pointer & OFFSET_MASK, (int) (pointer >>> SIZE_SHIFT), tier);
            if ((pointer & LINKED) == 0 || piece.length <= Long.BYTES) {
                record.writeBytes(piece);
                break;
            }
            record.write(piece, Long.BYTES, piece.length - Long.BYTES);
            pointer = DataIO.getLong(piece, 0);
        }
        return record.toByteArray();
    }

    private byte[] bytesAt(long offset, int size, Tier tier) throws IOException {
        if (tier == Tier.HEAP || (tier == Tier.PAGE_CACHE && !isInPageCache(offset, size))) {
            throw new NotInMemoryException();
        }
        byte[] bytes = new byte[size];
        fill(ByteBuffer.wrap(bytes), offset, size);
        return bytes;
    }

    private boolean isInPageCache(long offset, int size) {
        return size <= PAGE_CACHE_BYTES_MAX
                && offset + size <= mapping.capacity()
                && mapping.slice((int) offset, size).isLoaded();
    }

    /** Reads at least this many bytes into an empty buffer. */
    private void fill(ByteBuffer buffer, long offset, int least) throws IOException {
        try {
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

    /** Serves consecutive blocks from one larger read. It starts with no readahead, so a short scan reads only its blocks. Not thread-safe. */
    final class ReadAhead {
        private static final int BYTES_MAX = 64 << 10;

        private ByteBuffer buffer = ByteBuffer.allocate(0);
        private long bufferAt;
        private final boolean reverse;

        ReadAhead(boolean reverse) {
            this.reverse = reverse;
        }

        private byte[] take(long offset, int size) throws IOException {
            if (offset < bufferAt && !reverse) {
                // MapDB fills the gap at the end of an earlier page with a later record.
                return bytesAt(offset, size, Tier.DISK);
            }
            if (offset < bufferAt || offset + size > bufferAt + buffer.position()) {
                int wanted = Math.max(size, Math.min(BYTES_MAX, 2 * buffer.capacity()));
                buffer = wanted > buffer.capacity() ? ByteBuffer.allocate(wanted) : buffer.clear();
                bufferAt = reverse ? Math.max(0, offset + size - buffer.capacity()) : offset;
                try {
                    fill(buffer, bufferAt, (int) (offset - bufferAt) + size);
                } catch (IOException e) {
                    // The bad sector may lie outside this block.
                    return bytesAt(offset, size, Tier.DISK);
                }
            }
            int start = (int) (offset - bufferAt);
            return Arrays.copyOfRange(buffer.array(), start, start + size);
        }
    }

    /** All readers must be gone. */
    void close() {
        if (!channel.isOpen()) {
            return;
        }
        ConnectionBudget.countTables(-1);
        try (AsynchronousFileChannel unused = channel;
                UncachedFile alsoUnused = uncached) {
            // Now and not at some garbage collection, so that the file's space is freed as soon as it is deleted.
            CleanerUtil.freeBuffer(mapping);
        } catch (IOException ignored) {
            // The file was only read, and the descriptor is released in any case.
        }
    }
}
