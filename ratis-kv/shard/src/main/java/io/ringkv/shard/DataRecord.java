package io.ringkv.shard;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.rpc.Entry;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.shardlog.MalformedBytesException;
import org.jspecify.annotations.Nullable;

/**
 * The record stored under a data key, read in place: revisions, version count, optional tagged fields, value. The
 * format is specified in docs/internals/formats.md.
 *
 * <p>Fields with tags that this release does not know are kept when a record is changed in place, and dropped, like
 * every field, when it is replaced.
 *
 * @param createRevision shard revision at creation
 * @param modRevision shard revision of the last change
 * @param version number of changes since creation, 1 or more
 * @param bytes the encoded record
 * @param fieldsOffset where the tagged fields start in it
 * @param fieldsLength their length, 0 when there are none
 * @param valueOffset where the value starts; it reaches to the end
 */
public record DataRecord(
        long createRevision,
        long modRevision,
        long version,
        byte[] bytes,
        int fieldsOffset,
        int fieldsLength,
        int valueOffset) {

    /** Tag of the expiry: a varint; see {@link ExpiryTime}. */
    public static final int TAG_EXPIRY = 1;

    /** Tag reserved for the intent or transaction that wrote the record. */
    public static final int TAG_INTENT = 2;

    /** Tag reserved for a hybrid timestamp. */
    public static final int TAG_HYBRID_TIMESTAMP = 3;

    /** Tag reserved for the content type. */
    public static final int TAG_CONTENT_TYPE = 4;

    /** Tag of the id of the lease that the key is attached to. */
    public static final int TAG_LEASE = 5;
    /** Tag of the mark of a lock's key: the byte 1. See {@code Entry.lock}. */
    public static final int TAG_LOCK = 6;

    private static final int FLAG_FIELDS = 1;
    private static final byte[] NO_FIELDS = new byte[0];

    /**
     * Reads a record.
     *
     * @throws MalformedBytesException if it is none, or has flags this release does not know
     */
    public static DataRecord parse(byte[] bytes) {
        ByteReader in = new ByteReader(bytes);
        long flags = in.readVarint();
        if ((flags & ~FLAG_FIELDS) != 0) {
            throw new MalformedBytesException("record flags 0x" + Long.toHexString(flags) + " (known: 0x1)");
        }
        long createRevision = in.readVarint();
        long modRevision = createRevision + in.readVarint();
        long version = in.readVarint();
        int fieldsLength = (flags & FLAG_FIELDS) != 0 ? in.readLength() : 0;
        int fieldsOffset = in.position();
        in.skip(fieldsLength);
        return new DataRecord(createRevision, modRevision, version, bytes, fieldsOffset, fieldsLength, in.position());
    }

    /** Encodes a record without tagged fields. */
    public static byte[] encode(
            long createRevision, long modRevision, long version, byte[] value, int offset, int length) {
        return encode(createRevision, modRevision, version, NO_FIELDS, 0, 0, value, offset, length);
    }

    /** Encodes this record with another value, keeping its tagged fields. */
    public byte[] encodeChanged(long newModRevision, long newVersion, byte[] value) {
        return encode(
                createRevision, newModRevision, newVersion, bytes, fieldsOffset, fieldsLength, value, 0, value.length);
    }

    /** Encodes a record with tagged fields: a run of (varint tag, varint length, bytes), by ascending tag. */
    public static byte[] encode(long createRevision, long modRevision, long version, byte[] fields, byte[] value) {
        return encode(createRevision, modRevision, version, fields, 0, fields.length, value, 0, value.length);
    }

    private static byte[] encode(
            long createRevision,
            long modRevision,
            long version,
            byte[] fields,
            int fieldsOffset,
            int fieldsLength,
            byte[] value,
            int offset,
            int length) {
        long age = modRevision - createRevision;
        int size = 1
                + ByteWriter.varintBytes(createRevision)
                + ByteWriter.varintBytes(age)
                + ByteWriter.varintBytes(version)
                + (fieldsLength == 0 ? 0 : ByteWriter.varintBytes(fieldsLength) + fieldsLength)
                + length;
        ByteWriter out = new ByteWriter(size);
        out.writeVarint(fieldsLength == 0 ? 0 : FLAG_FIELDS)
                .writeVarint(createRevision)
                .writeVarint(age)
                .writeVarint(version);
        if (fieldsLength != 0) {
            out.writeVarint(fieldsLength).writeBytes(fields, fieldsOffset, fieldsLength);
        }
        return out.writeBytes(value, offset, length).toByteArray();
    }

    /** Length of the value. */
    public int valueLength() {
        return bytes.length - valueOffset;
    }

    /** A copy of the value. */
    public byte[] value() {
        byte[] value = new byte[valueLength()];
        System.arraycopy(bytes, valueOffset, value, 0, value.length);
        return value;
    }

    /** The mod revision of an encoded record; 0 if there is none. */
    public static long modRevisionOf(byte @Nullable [] record) {
        return record == null ? 0 : parse(record).modRevision;
    }

    /** Whether an encoded record has tagged fields; false for a tombstone. */
    public static boolean hasFields(byte[] record) {
        return record.length > 0 && (record[0] & FLAG_FIELDS) != 0;
    }

    /** The {@link ExpiryTime} of the key; 0 if it has no TTL. */
    public long expiresAt() {
        ByteString field = field(TAG_EXPIRY);
        return field.isEmpty() ? 0 : new ByteReader(field.toByteArray()).readVarint();
    }

    /** The lease that the key is attached to; empty if there is none. */
    public ByteString lease() {
        return field(TAG_LEASE);
    }

    public boolean isLock() {
        return !field(TAG_LOCK).isEmpty();
    }

    private ByteString field(int tag) {
        if (fieldsLength == 0) {
            return ByteString.EMPTY;
        }
        ByteReader in = new ByteReader(bytes, fieldsOffset, fieldsLength);
        while (in.remaining() > 0) {
            boolean isWanted = in.readVarint() == tag;
            int length = in.readLength();
            if (isWanted) {
                return ByteString.copyFrom(bytes, in.position(), length);
            }
            in.skip(length);
        }
        return ByteString.EMPTY;
    }

    /** Encodes this record with a deadline as its only tagged field. */
    public byte[] encodeExpiring(long deadline) {
        return encodeWith(
                TAG_EXPIRY, new ByteWriter(Long.BYTES).writeVarint(deadline).toByteArray());
    }

    /** Encodes this record with a lease as its only tagged field. */
    public byte[] encodeLeased(ByteString lease) {
        return encodeWith(TAG_LEASE, lease.toByteArray());
    }

    /** Encodes this record with a lease and the mark of a lock as its only tagged fields. */
    public byte[] encodeLock(ByteString lease) {
        return encodeWith(TAG_LEASE, lease.toByteArray(), (byte) TAG_LOCK, (byte) 1, (byte) 1);
    }

    private byte[] encodeWith(int tag, byte[] field, byte... laterFields) {
        byte[] fields = new ByteWriter(2 + field.length + laterFields.length)
                .writeVarint(tag)
                .writeVarint(field.length)
                .writeBytes(field)
                .writeBytes(laterFields)
                .toByteArray();
        return encode(
                createRevision, modRevision, version, fields, 0, fields.length, bytes, valueOffset, valueLength());
    }

    /** The record as a message, which shares its bytes. */
    public Entry toEntry(byte[] userKey, boolean withValue) {
        return Entry.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(userKey))
                .setValue(UnsafeByteOperations.unsafeWrap(bytes, valueOffset, withValue ? valueLength() : 0))
                .setCreateRevision(createRevision)
                .setModRevision(modRevision)
                .setVersion(version)
                .setExpiresAt(expiresAt())
                .setLease(lease())
                .setLock(isLock())
                .build();
    }
}
