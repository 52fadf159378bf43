package io.ringkv.server.dump;

import io.ringkv.common.file.SortedSpool;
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
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Reads one replica's records in key order, a page at a time. */
final class ReplicaScan {
    private static final int PAGE_RECORDS = 1_000;
    private static final int PAGE_BYTES = 1 << 20;

    private ReplicaScan() {}

    /** Visits the records whose keys have the prefix: those of a keyspace, or the native ones if its name is empty. */
    static void forEach(ShardReader reader, String keyspace, byte[] prefix, SortedSpool.Visitor visitor)
            throws IOException {
        byte[] start = prefix;
        while (start != null) {
            ScanPage page = page(reader, keyspace, start);
            start = page.next();
            for (StoredRecord record : page.records()) {
                byte[] key = record.key();
                if (!Arrays.equals(key, 0, Math.min(key.length, prefix.length), prefix, 0, prefix.length)) {
                    return;
                }
                visitor.visit(key, record.value());
            }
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
}
