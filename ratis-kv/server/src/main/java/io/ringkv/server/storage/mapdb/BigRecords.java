package io.ringkv.server.storage.mapdb;

import java.util.ArrayDeque;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.mapdb.Serializer;
import org.mapdb.Store;

/**
 * Stores records that are too big for the tree, each in a numbered slot of its own.
 *
 * <p>A reader finds the slot in the tree and reads it a moment later; in between, the writer may have freed it or
 * reused it for another key. A slot therefore starts with the key that owns it and is never used for anything but big
 * records, and a reader that finds another key there retries. A bounded number of freed slots is kept for reuse. After
 * a restart they are leaked, at eight bytes each, until the store is next rebuilt.
 */
final class BigRecords {

    /** Contents of a freed slot: a key length of zero, which matches no key. */
    private static final byte[] FREED = new byte[Long.BYTES];

    private static final int MAX_FREED = 100_000;

    private final Store store;
    private final ArrayDeque<Long> freed = new ArrayDeque<>();

    BigRecords(Store store) {
        this.store = store;
    }

    /** Writes a record to a new or freed slot. */
    long add(byte[] key, byte[] record) {
        byte[] contents = contents(key, record);
        Long reused = freed.poll();
        if (reused == null) {
            return store.put(contents, Serializer.BYTE_ARRAY_NOSIZE);
        }
        store.update(reused, contents, Serializer.BYTE_ARRAY_NOSIZE);
        return reused;
    }

    /** Replaces the record in its slot. */
    void replace(long slot, byte[] key, byte[] record) {
        store.update(slot, contents(key, record), Serializer.BYTE_ARRAY_NOSIZE);
    }

    /** Frees the slot. */
    void free(long slot) {
        store.update(slot, FREED, Serializer.BYTE_ARRAY_NOSIZE);
        if (freed.size() < MAX_FREED) {
            freed.add(slot);
        }
    }

    /** The record, or null when the slot no longer belongs to the key. */
    byte @Nullable [] get(long slot, byte[] key) {
        byte[] contents = store.get(slot, Serializer.BYTE_ARRAY_NOSIZE);
        if (contents == null || contents.length < Integer.BYTES + key.length) {
            return null;
        }
        int keyEnd = Integer.BYTES + key.length;
        boolean owned =
                keyLength(contents) == key.length && Arrays.equals(contents, Integer.BYTES, keyEnd, key, 0, key.length);
        return owned ? Arrays.copyOfRange(contents, keyEnd, contents.length) : null;
    }

    private static byte[] contents(byte[] key, byte[] record) {
        byte[] contents = new byte[Integer.BYTES + key.length + record.length];
        contents[0] = (byte) (key.length >>> 24);
        contents[1] = (byte) (key.length >>> 16);
        contents[2] = (byte) (key.length >>> 8);
        contents[3] = (byte) key.length;
        System.arraycopy(key, 0, contents, Integer.BYTES, key.length);
        System.arraycopy(record, 0, contents, Integer.BYTES + key.length, record.length);
        return contents;
    }

    private static int keyLength(byte[] contents) {
        return contents[0] << 24 | (contents[1] & 0xff) << 16 | (contents[2] & 0xff) << 8 | (contents[3] & 0xff);
    }
}
