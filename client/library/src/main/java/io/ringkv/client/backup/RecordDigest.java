package io.ringkv.client.backup;

import io.ringkv.common.Murmur3;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;

/**
 * The number of records in a set, and a digest of them that does not depend on their order. It is part of the backup
 * format; see docs/internals/formats.md.
 */
public record RecordDigest(long records, long high, long low) {
    public static final RecordDigest EMPTY = new RecordDigest(0, 0, 0);

    /** @param hex as {@link #hex} returns it */
    static RecordDigest of(long records, String hex) {
        return new RecordDigest(
                records, HexFormat.fromHexDigitsToLong(hex, 0, 16), HexFormat.fromHexDigitsToLong(hex.substring(16)));
    }

    /** Adds a record, whose expiry is its remaining TTL. */
    public RecordDigest plus(Entry record) {
        return plus(record, 0);
    }

    /** Adds a record of a shard, with the TTL that remains at this shard time. */
    public RecordDigest plus(Entry record, long shardTimeMillis) {
        long expiry = record.getExpiresAt() - (ExpiryTime.isShardTime(record.getExpiresAt()) ? shardTimeMillis : 0);
        ByteBuffer input = ByteBuffer.allocate(5 * Long.BYTES
                        + record.getKey().size()
                        + record.getValue().size()
                        + record.getLease().size())
                .order(ByteOrder.LITTLE_ENDIAN)
                .putLong(record.getCreateRevision())
                .putLong(record.getModRevision())
                .putLong(record.getVersion())
                .putLong(expiry)
                .putLong(record.getKey().size());
        record.getKey().copyTo(input);
        record.getValue().copyTo(input);
        record.getLease().copyTo(input);
        Murmur3 hash = new Murmur3();
        hash.mixAll(input.array());
        // The format reads the little-endian bytes of the hash as big-endian numbers.
        return new RecordDigest(
                records + 1, high + Long.reverseBytes(hash.lane1()), low + Long.reverseBytes(hash.lane2()));
    }

    public RecordDigest plus(RecordDigest other) {
        return new RecordDigest(records + other.records, high + other.high, low + other.low);
    }

    /** 32 hexadecimal digits. */
    public String hex() {
        return HexFormat.of().toHexDigits(high) + HexFormat.of().toHexDigits(low);
    }

    @Override
    public String toString() {
        return records + " records with digest " + hex();
    }
}
