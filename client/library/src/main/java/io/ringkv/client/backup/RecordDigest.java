package io.ringkv.client.backup;

import com.google.common.hash.Hashing;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import java.nio.ByteBuffer;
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
        ByteBuffer hash = ByteBuffer.wrap(Hashing.murmur3_128()
                .newHasher()
                .putLong(record.getCreateRevision())
                .putLong(record.getModRevision())
                .putLong(record.getVersion())
                .putLong(expiry)
                .putLong(record.getKey().size())
                .putBytes(record.getKey().asReadOnlyByteBuffer())
                .putBytes(record.getValue().asReadOnlyByteBuffer())
                .putBytes(record.getLease().asReadOnlyByteBuffer())
                .hash()
                .asBytes());
        return new RecordDigest(records + 1, high + hash.getLong(0), low + hash.getLong(Long.BYTES));
    }

    RecordDigest plus(RecordDigest other) {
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
