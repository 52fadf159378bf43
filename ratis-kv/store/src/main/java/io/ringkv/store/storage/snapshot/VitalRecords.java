package io.ringkv.store.storage.snapshot;

import io.ringkv.common.Feature;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.ShardState;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shard.keyspace.KeyspaceKeys;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * An optional section of a manifest, for the case that a block is damaged on all replicas. It repeats the records whose
 * loss would cost far more than that block, and tells what is lost with a transaction's records.
 *
 * @param records the control record and the descriptions of all keyspaces, in order
 * @param parts the number of prepared parts
 * @param commits the number of commit records
 * @param lockedKeys the data keys that the parts write; null if they are too many
 */
public record VitalRecords(
        List<Map.Entry<byte[], byte[]>> records,
        int parts,
        int commits,
        @Nullable List<byte[]> lockedKeys) {
    /**
     * Every flush and merge writes the section, so both lists are bounded. The descriptions of the 2000 keyspaces above
     * which a shard is split fit.
     */
    private static final int BYTES_MAX = 512 << 10;

    /** Null below its feature level, and if the records are too large. */
    public static @Nullable VitalRecords of(ShardState state) {
        if (!Feature.VITAL_RECORDS.isActive(Objects.requireNonNull(state.meta()).level())) {
            return null;
        }
        Map<byte[], byte[]> records = new TreeMap<>(Arrays::compareUnsigned);
        records.put(InternalKey.of(InternalKey.META, 0), state.control().toByteArray());
        state.keyspaces()
                .forEach((token, each) -> records.put(new KeyspaceKeys(token).description(), each.toByteArray()));
        records.values().removeIf(ChangeSet::isTombstone);
        TransactionTable table = state.transactions();
        return records.values().stream().mapToLong(record -> record.length).sum() > BYTES_MAX
                ? null
                : new VitalRecords(
                        List.copyOf(records.entrySet()),
                        table.parts().size(),
                        table.commits().size(),
                        lockedKeys(table));
    }

    private static @Nullable List<byte[]> lockedKeys(TransactionTable table) {
        List<byte[]> keys = new ArrayList<>();
        long bytes = 0;
        TransactionTable.Lock lock = table.firstLock(new byte[0], InternalKey.dataEnd(), false);
        while (lock != null && bytes <= BYTES_MAX) {
            keys.add(lock.dataKey());
            bytes += lock.dataKey().length;
            lock = table.firstLock(
                    Arrays.copyOf(lock.dataKey(), lock.dataKey().length + 1), InternalKey.dataEnd(), false);
        }
        return lock == null ? keys : null;
    }

    void encode(ByteWriter out) {
        out.writeVarint(parts).writeVarint(commits).writeVarint(records.size());
        for (Map.Entry<byte[], byte[]> record : records) {
            out.writeVarint(record.getKey().length).writeBytes(record.getKey());
            out.writeVarint(record.getValue().length).writeBytes(record.getValue());
        }
        out.writeByte(lockedKeys == null ? 0 : 1);
        if (lockedKeys != null) {
            lockedKeys.forEach(key -> out.writeVarint(key.length).writeBytes(key));
        }
    }

    static VitalRecords decode(ByteReader in) {
        int parts = (int) in.readVarint();
        int commits = (int) in.readVarint();
        List<Map.Entry<byte[], byte[]>> records = new ArrayList<>();
        for (long left = in.readVarint(); left > 0; left--) {
            records.add(Map.entry(in.readBytes(in.readLength()), in.readBytes(in.readLength())));
        }
        List<byte[]> keys = in.readByte() == 0 ? null : new ArrayList<>();
        while (keys != null && in.remaining() > 0) {
            keys.add(in.readBytes(in.readLength()));
        }
        return new VitalRecords(records, parts, commits, keys);
    }
}
