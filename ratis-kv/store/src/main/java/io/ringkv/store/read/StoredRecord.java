package io.ringkv.store.read;

import com.google.protobuf.ByteString;
import io.ringkv.shard.DataRecord;

/**
 * A key's value and metadata as read.
 *
 * @param key user key; not copied, not to be changed
 * @param value value; empty when only metadata was asked for; not copied, not to be changed
 * @param createRevision shard revision at creation
 * @param modRevision shard revision of the last change
 * @param version number of changes since creation, 1 or more
 * @param expiresAt its deadline; 0 = no TTL
 * @param lease the lease that it is attached to; empty = none
 */
public record StoredRecord(
        byte[] key,
        byte[] value,
        long createRevision,
        long modRevision,
        long version,
        long expiresAt,
        ByteString lease) {
    /** A record that does not expire. */
    public StoredRecord(byte[] key, byte[] value, long createRevision, long modRevision, long version) {
        this(key, value, createRevision, modRevision, version, 0, ByteString.EMPTY);
    }

    public StoredRecord(byte[] key, byte[] value, DataRecord record) {
        this(
                key,
                value,
                record.createRevision(),
                record.modRevision(),
                record.version(),
                record.expiresAt(),
                record.lease());
    }
}
