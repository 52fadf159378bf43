package io.ringkv.server.dump;

import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.store.read.ScanPage;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.StoredRecord;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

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

    /** Writes the records whose keys have the prefix: those of a keyspace, or the native ones if its name is empty. */
    static void write(ShardReader reader, String keyspace, byte[] prefix, Path file) throws IOException {
        try (DataOutputStream out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
            byte[] start = prefix;
            while (start != null) {
                ScanPage page = page(reader, keyspace, start);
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

    private static ScanPage page(ShardReader reader, String keyspace, byte[] start) {
        if (keyspace.isEmpty()) {
            return reader.ignoringLocks().scan(new ScanRange(start, null, PAGE_RECORDS, PAGE_BYTES, false));
        }
        KeyspaceKeys keys = new KeyspaceKeys(KeyspaceMessages.tokenOf(keyspace));
        return reader.meta() == null
                ? new ScanPage(List.of(), null, 0)
                : reader.query(view -> {
                    List<StoredRecord> records = new ArrayList<>();
                    List<KeyspaceRecord.Sweep> sweeps = view.summary()
                            .keyspaces()
                            .getOrDefault(KeyspaceMessages.tokenOf(keyspace), KeyspaceRecord.getDefaultInstance())
                            .getSweepsList();
                    StoreCursor cursor =
                            view.cursor(keys.outer(InternalKey.data(start)), keys.outer(InternalKey.dataEnd()));
                    for (long bytes = 0; cursor.next(); bytes += cursor.key().length + cursor.record().length) {
                        byte[] key = InternalKey.userKey(KeyspaceKeys.inner(cursor.key()));
                        if (bytes >= PAGE_BYTES) {
                            return new ScanPage(records, key, 0);
                        }
                        if (KeyspaceKeys.sweptAt(sweeps, key, cursor.record()) == Long.MAX_VALUE) {
                            DataRecord record = DataRecord.parse(cursor.record());
                            records.add(new StoredRecord(key, record.value(), record));
                        }
                    }
                    return new ScanPage(records, null, 0);
                });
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
