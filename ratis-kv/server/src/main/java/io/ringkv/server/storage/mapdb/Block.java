package io.ringkv.server.storage.mapdb;

import java.io.IOException;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.mapdb.DataIO;
import org.mapdb.DataInput2;
import org.mapdb.DataOutput2;
import org.mapdb.Serializer;
import org.mapdb.Store;

/**
 * A node of a table's tree, stored as one MapDB record. It has entries (u16 key length, key, value), a u16 offset for each, their
 * number as a u16, and a checksum.
 *
 * <p>Invariant: no byte is interpreted before the checksum is verified. The
 * checksum includes the record id, so it also detects a damaged pointer to another intact block.
 */
final class Block {
    private static final int END_BYTES = Short.BYTES + Integer.BYTES;
    private static final int SPREAD = 0x9e3779b9;

    private final byte[] bytes;
    private final int count;
    private final int offsetsAt;

    private Block(byte[] bytes) {
        this.bytes = bytes;
        this.count = numberAt(bytes.length - END_BYTES);
        this.offsetsAt = bytes.length - END_BYTES - count * Short.BYTES;
    }

    /** @throws IOException if these are not the bytes that were written under the id */
    static Block verified(byte[] bytes, long recid) throws IOException {
        if (bytes.length < END_BYTES
                || DataIO.getInt(bytes, bytes.length - Integer.BYTES)
                        != checksum(bytes, bytes.length - Integer.BYTES, recid)) {
            throw new IOException("the checksum of record " + recid + " is wrong");
        }
        return new Block(bytes);
    }

    private static int checksum(byte[] bytes, int length, long recid) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue() ^ ((int) recid * SPREAD);
    }

    int count() {
        return count;
    }

    int bytes() {
        return bytes.length;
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
        return numberAt(offsetsAt + entry * Short.BYTES);
    }

    private int valueAt(int entry) {
        int start = startOf(entry);
        return start + Short.BYTES + numberAt(start);
    }

    private int numberAt(int at) {
        return (bytes[at] & 0xff) << Byte.SIZE | (bytes[at + 1] & 0xff);
    }

    /** Collects entries, each of which must start within the first 64 KiB. */
    static final class Builder {
        /** Lends the builder's array to MapDB, which has written it to the file when its call returns. */
        private static final Serializer<DataOutput2> WITHOUT_COPY = new Serializer<>() {
            @Override
            public void serialize(DataOutput2 out, DataOutput2 block) {
                out.buf = block.buf;
                out.pos = block.pos;
            }

            @Override
            public DataOutput2 deserialize(DataInput2 in, int available) {
                throw new UnsupportedOperationException("MapDbFile reads the blocks.");
            }
        };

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

        /** Stores the block under a preallocated id, and starts an empty one. */
        void write(Store store, long recid) throws IOException {
            entries.write(offsets.buf, 0, offsets.pos);
            entries.writeShort(count());
            entries.writeInt(checksum(entries.buf, entries.pos, recid));
            store.update(recid, entries, WITHOUT_COPY);
            entries.pos = 0;
            offsets.pos = 0;
        }
    }
}
