package io.ringkv.server.dump;

import io.ringkv.server.engine.ScanPage;
import io.ringkv.server.engine.ScanRange;
import io.ringkv.server.engine.ShardReader;
import io.ringkv.server.engine.StoredRecord;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** A temporary file with one replica's records in key order, and a cursor in it that holds only the current key. */
final class SortedRun implements Closeable {
    private static final int PAGE_RECORDS = 1_000;
    private static final int PAGE_BYTES = 1 << 20;
    private static final int END = -1;

    private final DataInputStream in;
    private final int rank;
    private byte[] key = new byte[0];

    /** @param rank orders the runs that have the same key */
    SortedRun(Path file, int rank) throws IOException {
        this.in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)));
        this.rank = rank;
    }

    /** Writes the records whose keys have the prefix. */
    static void write(ShardReader reader, byte[] prefix, Path file) throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            byte[] start = prefix;
            while (start != null) {
                ScanPage page =
                        reader.ignoringLocks().scan(new ScanRange(start, null, PAGE_RECORDS, PAGE_BYTES, false));
                start = page.next();
                for (StoredRecord record : page.records()) {
                    byte[] key = record.key();
                    if (!Arrays.equals(key, 0, Math.min(key.length, prefix.length), prefix, 0, prefix.length)) {
                        start = null;
                        break;
                    }
                    out.writeInt(key.length);
                    out.write(key);
                    out.writeInt(record.value().length);
                    out.write(record.value());
                }
            }
            out.writeInt(END);
        }
    }

    /** Moves to the next key; false at the end. The value of the previous key must have been read. */
    boolean advance() throws IOException {
        int length = in.readInt();
        if (length == END) {
            return false;
        }
        key = read(length);
        return true;
    }

    byte[] key() {
        return key;
    }

    int rank() {
        return rank;
    }

    /** Reads the value of the current key; call it once. */
    byte[] value() throws IOException {
        return read(in.readInt());
    }

    private byte[] read(int length) throws IOException {
        byte[] bytes = new byte[length];
        in.readFully(bytes);
        return bytes;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
