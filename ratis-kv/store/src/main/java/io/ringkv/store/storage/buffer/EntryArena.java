package io.ringkv.store.storage.buffer;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Packs keys and records into large arrays, so that the garbage collector has no work per entry. An entry is identified
 * by a non-negative address and never moves; its space is freed only with the whole arena.
 *
 * <p>An entry consists of the key length, the record capacity, the record length, the key and the record. Not
 * thread-safe.
 */
final class EntryArena {

    /** The address of no entry. */
    static final int NONE = -1;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());
    private static final int CAPACITY_AT = 4;
    private static final int LENGTH_AT = 8;
    private static final int KEY_AT = 12;
    private static final int NO_RECORD = -1;

    /** Lets a record be overwritten in place when its revision and version need more bytes. */
    private static final int SPARE_BYTES = 4;

    private static final int ALIGNMENT = 8;
    private static final int MIN_CHUNK_BYTES = 1 << 10;

    /** Small enough for G1 to treat a chunk as an ordinary object. A larger entry gets a chunk of its own. */
    private static final int MAX_CHUNK_BYTES = 1 << 18;

    private static final int OFFSET_BITS = Integer.numberOfTrailingZeros(MAX_CHUNK_BYTES / ALIGNMENT);

    private final LongPredicate reserve;
    private byte[][] chunks = new byte[1][];
    private int chunkCount;
    private int nextChunkBytes = MIN_CHUNK_BYTES;
    private int nextOffset;

    /** @param reserve asked before each allocation whether that many bytes may be used */
    EntryArena(LongPredicate reserve) {
        this.reserve = reserve;
    }

    /** Adds an entry with room for a record of this length, but no record yet; {@link #NONE} if memory is refused. */
    int add(byte[] key, int recordBytes) {
        int size = (KEY_AT + key.length + recordBytes + SPARE_BYTES + ALIGNMENT - 1) & -ALIGNMENT;
        if ((chunkCount == 0 || size > chunks[chunkCount - 1].length - nextOffset) && !addChunk(size)) {
            return NONE;
        }
        byte[] chunk = chunks[chunkCount - 1];
        int at = nextOffset;
        nextOffset += size;
        INT.set(chunk, at, key.length);
        INT.set(chunk, at + CAPACITY_AT, size - KEY_AT - key.length);
        INT.set(chunk, at + LENGTH_AT, NO_RECORD);
        System.arraycopy(key, 0, chunk, at + KEY_AT, key.length);
        return (chunkCount - 1) << OFFSET_BITS | at / ALIGNMENT;
    }

    private boolean addChunk(int entryBytes) {
        // A multiple of the entry size wastes nothing if the following entries are as large.
        int size = Math.max(1, nextChunkBytes / entryBytes) * entryBytes;
        if (!reserve.test(size)) {
            return false;
        }
        if (chunkCount == chunks.length) {
            chunks = Arrays.copyOf(chunks, 2 * chunkCount);
        }
        chunks[chunkCount++] = new byte[size];
        nextOffset = 0;
        nextChunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * nextChunkBytes);
        return true;
    }

    boolean fits(int address, byte[] record) {
        return record.length <= field(address, CAPACITY_AT);
    }

    boolean hasRecord(int address) {
        return field(address, LENGTH_AT) != NO_RECORD;
    }

    /** Overwrites the record with one that {@linkplain #fits fits}. */
    void setRecord(int address, byte[] record) {
        System.arraycopy(record, 0, chunk(address), keyEnd(address), record.length);
        INT.set(chunk(address), offset(address) + LENGTH_AT, record.length);
    }

    void clearRecord(int address) {
        INT.set(chunk(address), offset(address) + LENGTH_AT, NO_RECORD);
    }

    /** A copy of the record, or null if the entry has none. */
    byte @Nullable [] record(int address) {
        int length = field(address, LENGTH_AT);
        int from = keyEnd(address);
        return length == NO_RECORD ? null : Arrays.copyOfRange(chunk(address), from, from + length);
    }

    /** A copy of the key. */
    byte[] key(int address) {
        return Arrays.copyOfRange(chunk(address), offset(address) + KEY_AT, keyEnd(address));
    }

    /** Compares the entry's key with another, in unsigned byte order. */
    int compareKey(int address, byte[] key) {
        return Arrays.compareUnsigned(chunk(address), offset(address) + KEY_AT, keyEnd(address), key, 0, key.length);
    }

    private int keyEnd(int address) {
        return offset(address) + KEY_AT + field(address, 0);
    }

    private int field(int address, int at) {
        return (int) INT.get(chunk(address), offset(address) + at);
    }

    private byte[] chunk(int address) {
        return chunks[address >>> OFFSET_BITS];
    }

    private static int offset(int address) {
        return (address & ((1 << OFFSET_BITS) - 1)) * ALIGNMENT;
    }
}
