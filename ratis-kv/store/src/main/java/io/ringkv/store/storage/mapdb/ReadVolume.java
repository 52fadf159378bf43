package io.ringkv.store.storage.mapdb;

import com.google.common.primitives.Longs;
import io.ringkv.store.storage.IndexCache;
import io.ringkv.store.storage.NotInMemoryException;
import io.ringkv.store.storage.StoreException;
import io.ringkv.store.storage.Tier;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.mapdb.DataIO;
import org.mapdb.Store;

/**
 * Lets MapDB read a finished table. MapDB's own volumes do not suit a file that is not in memory: a page fault in a
 * mapping reads far ahead, and keeps the thread from reaching a safepoint of the garbage collector. Nor can they tell
 * whether a read would wait. Thread-safe.
 *
 * <p>Invariant: damage to MapDB's index gives an error in bounded time and memory, and only for the records whose
 * entries it has hit.
 */
final class ReadVolume extends TableVolume {
    /** The unit in which MapDB's index is read and cached. */
    private static final int CHUNK_BYTES = 4_096;

    /** Only the parts of the file that hold the index get slots in the cache. */
    private static final int REGION_BYTES = 1 << 20;

    /**
     * Ends a cycle in a damaged chain. MapDB makes two accesses per 64 KiB of a record, and no release writes more than
     * 16 MiB.
     */
    private static final int ACCESSES_PER_BLOCK_MAX = 2 * 256;

    /**
     * The same for opening, when MapDB reads its header of 32 KiB four bytes at a time, and then follows the chain of
     * its index pages.
     */
    private static final int ACCESSES_TO_OPEN_MAX = 16_384;

    /** MapDB passes nothing from its caller to its volume, so the caller leaves the terms of its read here. */
    private static final ThreadLocal<Call> CALL = ThreadLocal.withInitial(Call::new);

    private static final class Call {
        Tier tier = Tier.DISK;
        TableFile.@Nullable ReadAhead ahead;
        int accessesLeft;

        /** To get a record, MapDB first reads its entry in the index. */
        boolean isAtIndex;

        long lastOffset;
    }

    private final TableFile file;
    private final IndexCache cache;
    private final AtomicReferenceArray<IndexCache.@Nullable Slots<byte[]>> regions;
    private final Store store;

    /** @param checksHeader see {@link #openStore} */
    ReadVolume(TableFile file, IndexCache cache, boolean checksHeader) {
        super(file.path().toFile(), REGION_BYTES);
        this.file = file;
        this.cache = cache;
        this.regions = new AtomicReferenceArray<>((int) (file.size() / REGION_BYTES));
        this.store = call(Tier.DISK, readAhead(false), false, () -> openStore(checksHeader));
    }

    /**
     * Reads and verifies a block.
     *
     * @param ahead null unless the caller reads the blocks in the order of the file
     */
    Block read(long recid, Tier tier, TableFile.@Nullable ReadAhead ahead) {
        return call(
                tier,
                ahead,
                true,
                () -> Objects.requireNonNull(
                        store.get(recid, BlockCodec.reading(recid, tier)), "MapDB's index has no such record"));
    }

    TableFile.ReadAhead readAhead(boolean reverse) {
        return file.new ReadAhead(reverse);
    }

    /** The place in the file of a block's stored bytes; of their last piece, if MapDB has divided them. */
    long offsetOf(long recid) {
        var unused = read(recid, Tier.DISK, null);
        return CALL.get().lastOffset;
    }

    private <T> T call(Tier tier, TableFile.@Nullable ReadAhead ahead, boolean getsRecord, Supplier<T> mapDb) {
        Call call = CALL.get();
        call.tier = tier;
        call.ahead = ahead;
        call.isAtIndex = getsRecord;
        call.accessesLeft = getsRecord ? ACCESSES_PER_BLOCK_MAX : ACCESSES_TO_OPEN_MAX;
        try {
            return mapDb.get();
        } catch (NotInMemoryException e) {
            throw e;
        } catch (RuntimeException e) {
            // MapDB trusts its index, so damage there can cause any exception.
            throw failed(e.getCause() instanceof IOException cause ? cause : new IOException(e.toString()));
        } finally {
            call.ahead = null;
        }
    }

    /** See {@link UncachedFile#readRest}. */
    void readRest() {
        try {
            file.readRest();
        } catch (IOException e) {
            throw failed(e);
        }
    }

    private StoreException failed(IOException cause) {
        return new StoreException(
                (cause.getCause() == null
                                ? "STORE_CORRUPT: " + file.path() + " is damaged: "
                                : file.path() + " cannot be read: ")
                        + cause.getMessage(),
                cause);
    }

    @Override
    public long getLong(long offset) {
        Call call = CALL.get();
        if (!call.isAtIndex) {
            return Longs.fromByteArray(get(offset, Long.BYTES));
        }
        call.isAtIndex = false;
        int region = (int) (offset / REGION_BYTES);
        if (regions.get(region) == null) {
            regions.compareAndSet(region, null, cache.new Slots<>(this, REGION_BYTES / CHUNK_BYTES));
        }
        IndexCache.Slots<byte[]> chunks = Objects.requireNonNull(regions.get(region));
        int slot = (int) (offset % REGION_BYTES / CHUNK_BYTES);
        byte[] chunk = chunks.get(slot);
        if (chunk == null) {
            chunk = chunks.put(slot, get(offset - offset % CHUNK_BYTES, CHUNK_BYTES, call.tier, null), CHUNK_BYTES);
        }
        return DataIO.getLong(chunk, (int) (offset % CHUNK_BYTES));
    }

    @Override
    byte[] get(long offset, int size) {
        Call call = CALL.get();
        if (call.accessesLeft-- == 0) {
            throw new UncheckedIOException(new EOFException("a chain of MapDB's pointers has no end"));
        }
        call.lastOffset = offset;
        return get(offset, size, call.tier, call.ahead);
    }

    private byte[] get(long offset, int size, Tier tier, TableFile.@Nullable ReadAhead ahead) {
        try {
            return ahead == null ? file.read(offset, size, tier) : ahead.take(offset, size);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void getData(long offset, byte[] target, int from, int size) {
        // MapDB asks in this way for the pieces of a large record, which lie in the file from the last to the first.
        CALL.get().ahead = null;
        System.arraycopy(get(offset, size), 0, target, from, size);
    }

    @Override
    public long length() {
        return file.size();
    }

    @Override
    public boolean isReadOnly() {
        return true;
    }

    /** All readers must be gone. */
    @Override
    public void close() {
        file.close();
        cache.evictAll(this);
    }

    @Override
    public void putData(long offset, byte[] source, int from, int size) {
        throw readOnly();
    }

    @Override
    public void clear(long start, long end) {
        throw readOnly();
    }

    @Override
    public void ensureAvailable(long offset) {
        throw readOnly();
    }

    @Override
    public void sync() {
        throw readOnly();
    }

    private static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("A finished table never changes.");
    }
}
