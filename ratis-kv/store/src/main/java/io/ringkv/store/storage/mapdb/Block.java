package io.ringkv.store.storage.mapdb;

import java.io.IOException;
import java.util.Arrays;
import org.mapdb.DataIO;
import org.mapdb.DataOutput2;

/**
 * A node of a table's tree. It has entries (u16 key length, key, value), a u16 offset for each, and their number as a
 * u16.
 */
final class Block {
    private final byte[] bytes;
    private final int length;
    private final int count;
    private final int offsetsAt;

    /** The block in the first bytes of an array. */
    Block(byte[] bytes, int length) {
        this.bytes = bytes;
        this.length = length;
        this.count = numberAt(bytes, length - Short.BYTES);
        this.offsetsAt = length - Short.BYTES - count * Short.BYTES;
    }

    byte[] array() {
        return bytes;
    }

    int count() {
        return count;
    }

    int bytes() {
        return length;
    }

    /** The first entry at or after the key; {@link #count} if there is none. */
    int seek(byte[] key) {
        int low = 0;
        int high = count;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (compare(middle, key) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    int compare(int entry, byte[] key) {
        return Arrays.compareUnsigned(bytes, startOf(entry) + Short.BYTES, valueAt(entry), key, 0, key.length);
    }

    byte[] key(int entry) {
        return Arrays.copyOfRange(bytes, startOf(entry) + Short.BYTES, valueAt(entry));
    }

    byte[] value(int entry) {
        return Arrays.copyOfRange(bytes, valueAt(entry), entry + 1 == count ? offsetsAt : startOf(entry + 1));
    }

    /** The value of an entry as a record id. */
    long child(int entry) {
        return word(entry, 0);
    }

    /** One of the u64 numbers in the value of an entry. */
    long word(int entry, int number) {
        return DataIO.getLong(bytes, valueAt(entry) + number * Long.BYTES);
    }

    private int startOf(int entry) {
        return numberAt(bytes, offsetsAt + entry * Short.BYTES);
    }

    private int valueAt(int entry) {
        int start = startOf(entry);
        return start + Short.BYTES + numberAt(bytes, start);
    }

    static int numberAt(byte[] bytes, int at) {
        return (bytes[at] & 0xff) << Byte.SIZE | (bytes[at + 1] & 0xff);
    }

    /** Collects entries, each of which must start within the first 64 KiB. */
    static final class Builder {
        private final DataOutput2 entries = new DataOutput2();
        private final DataOutput2 offsets = new DataOutput2();
        private byte[] lastKey = {};

        void add(byte[] key, byte[] value) throws IOException {
            offsets.writeShort(entries.pos);
            entries.writeShort(key.length);
            entries.write(key);
            entries.write(value);
            lastKey = key;
        }

        int count() {
            return offsets.pos / Short.BYTES;
        }

        int bytes() {
            return entries.pos;
        }

        byte[] lastKey() {
            return lastKey;
        }

        /**
         * Starts an empty block. The result shares this builder's array, and is valid until the next entry is added.
         */
        Block build() throws IOException {
            entries.write(offsets.buf, 0, offsets.pos);
            entries.writeShort(count());
            entries.ensureAvail(Integer.BYTES);
            Block block = new Block(entries.buf, entries.pos);
            entries.pos = 0;
            offsets.pos = 0;
            return block;
        }
    }
}
