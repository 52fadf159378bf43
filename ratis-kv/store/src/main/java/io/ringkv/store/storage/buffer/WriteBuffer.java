package io.ringkv.store.storage.buffer;

import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.concurrent.locks.StampedLock;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from keys to records on the heap. Lookups and overwrites use a hash table, and an overwrite allocates
 * nothing unless the record has grown. Only new keys pay for the sorted index. Memory is never reused for other keys:
 * the owner drops the whole buffer instead.
 *
 * <p>One writer at a time and any number of readers. Cursors are weakly consistent: they see every key that is there
 * all the time.
 */
public final class WriteBuffer {

    private static final VarHandle WORD = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final long SPREAD = 0x9e3779b97f4a7c15L;
    private static final int MIN_SLOTS = 128;

    /** The slot itself, and the share of the sorted index when the table is at its fullest. */
    private static final int BYTES_PER_SLOT = Long.BYTES + 7;

    private final StampedLock lock = new StampedLock();
    private final LongPredicate allowance;
    private final EntryArena arena = new EntryArena(this::reserve);
    private final SortedIndex sorted = new SortedIndex(arena);

    /** Differs between buffers, so that no fixed set of keys collides in all of them. */
    private final long seed = System.identityHashCode(this);

    /** Linear probing. A slot holds a hash in its upper half and an address plus one in its lower half; 0 is free. */
    private long[] slots = new long[1];

    private int usedSlots;
    private volatile long bytes;

    /**
     * Creates an empty buffer.
     *
     * @param allowance asked before the buffer grows whether it may use that many more bytes; must keep it below 4 GiB
     */
    public WriteBuffer(LongPredicate allowance) {
        this.allowance = allowance;
    }

    /** The heap that was granted to this buffer. */
    public long bytes() {
        return bytes;
    }

    private boolean reserve(long more) {
        boolean granted = allowance.test(more);
        if (granted) {
            long before = bytes;
            bytes = before + more;
        }
        return granted;
    }

    /** A copy of the key's record, or null. */
    public byte @Nullable [] get(byte[] key) {
        if (bytes == 0) {
            return null;
        }
        int hash = hash(key);
        long stamp = lock.readLock();
        try {
            int address = addressIn(slots[slotOf(key, hash)]);
            return address == EntryArena.NONE ? null : arena.record(address);
        } finally {
            lock.unlockRead(stamp);
        }
    }

    /**
     * Sets the record of a key.
     *
     * @return false if that needs memory which was refused; the contents are unchanged then
     */
    public boolean put(byte[] key, byte[] record) {
        int hash = hash(key);
        int slot = slotOf(key, hash);
        if (slots[slot] == 0 && 4L * (usedSlots + 1) > 3L * slots.length) {
            if (!growTable()) {
                return false;
            }
            slot = slotOf(key, hash);
        }
        long stamp = lock.writeLock();
        try {
            int old = addressIn(slots[slot]);
            int address = old != EntryArena.NONE && arena.fits(old, record) ? old : arena.add(key, record.length);
            if (address == EntryArena.NONE) {
                return false;
            }
            if (!arena.hasRecord(address)) {
                sorted.put(key, address);
                slots[slot] = (long) hash << Integer.SIZE | (address + 1);
                usedSlots += old == EntryArena.NONE ? 1 : 0;
            }
            arena.setRecord(address, record);
            return true;
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** Removes a key, which need not be there. */
    public void remove(byte[] key) {
        int address = addressIn(slots[slotOf(key, hash(key))]);
        if (address == EntryArena.NONE || !arena.hasRecord(address)) {
            return;
        }
        long stamp = lock.writeLock();
        try {
            sorted.remove(key);
            arena.clearRecord(address);
        } finally {
            lock.unlockWrite(stamp);
        }
    }

    /** Fills the new table without the lock, so that readers do not wait for it. */
    private boolean growTable() {
        int size = Math.max(MIN_SLOTS, 2 * slots.length);
        if (!reserve((long) (size - slots.length) * BYTES_PER_SLOT)) {
            return false;
        }
        long[] larger = new long[size];
        for (long slot : slots) {
            if (slot != 0) {
                int at = hashIn(slot) & (size - 1);
                while (larger[at] != 0) {
                    at = (at + 1) & (size - 1);
                }
                larger[at] = slot;
            }
        }
        long stamp = lock.writeLock();
        slots = larger;
        lock.unlockWrite(stamp);
        return true;
    }

    /** The slot of the key, or the free one where it belongs. */
    private int slotOf(byte[] key, int hash) {
        int mask = slots.length - 1;
        for (int at = hash & mask; ; at = (at + 1) & mask) {
            long slot = slots[at];
            if (slot == 0 || (hashIn(slot) == hash && arena.compareKey(addressIn(slot), key) == 0)) {
                return at;
            }
        }
    }

    private static int hashIn(long slot) {
        return (int) (slot >>> Integer.SIZE);
    }

    private static int addressIn(long slot) {
        return (int) slot - 1;
    }

    private int hash(byte[] key) {
        long hash = seed + key.length;
        int at = 0;
        for (; at <= key.length - Long.BYTES; at += Long.BYTES) {
            hash = mix(hash ^ (long) WORD.get(key, at));
        }
        long tail = 0;
        for (; at < key.length; at++) {
            tail = tail << Byte.SIZE | Byte.toUnsignedLong(key[at]);
        }
        return (int) mix(mix(hash ^ tail));
    }

    private static long mix(long value) {
        return (value * SPREAD) ^ Math.multiplyHigh(value, SPREAD);
    }

    /** A cursor before the first key at or after {@code from}. It reads a record only when it moves to it. */
    public StoreCursor cursor(byte[] from) {
        return new BufferCursor(sorted.new Iterator(from), false);
    }

    /** A cursor over the keys below {@code end}, from the highest down. */
    public StoreCursor reverseCursor(byte[] end) {
        return new BufferCursor(sorted.new Iterator(end), true);
    }

    private final class BufferCursor implements StoreCursor {
        private final SortedIndex.Iterator addresses;
        private final boolean reverse;
        private byte[] key = new byte[0];
        private byte[] record = key;

        BufferCursor(SortedIndex.Iterator addresses, boolean reverse) {
            this.reverse = reverse;
            this.addresses = addresses;
        }

        @Override
        public boolean next() {
            long stamp = lock.readLock();
            try {
                int address = reverse ? addresses.previous() : addresses.next();
                if (address == EntryArena.NONE) {
                    return false;
                }
                key = arena.key(address);
                record = Objects.requireNonNull(arena.record(address));
                return true;
            } finally {
                lock.unlockRead(stamp);
            }
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] record() {
            return record;
        }
    }
}
