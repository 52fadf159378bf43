package io.ringkv.shard;

import com.google.protobuf.ByteString;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.Span;
import io.ringkv.shardlog.ByteReader;
import io.ringkv.shardlog.ByteWriter;

/**
 * Encodes the store's internal keys: kind byte, keyspace as varint, user key. Keys of one kind and keyspace are
 * contiguous, in unsigned byte order of the user key. The token is taken from the user key alone.
 */
public final class InternalKey {

    /** Kind of the present records of users' keys. */
    public static final byte DATA = 1;

    /** Kind of change records (keyspace 0) and old versions (keyspace 1). */
    public static final byte HISTORY = 2;

    /** Kind of the prepared parts of transactions. */
    public static final byte INTENT = 3;

    /** Kind of the commit records of transactions. */
    public static final byte COMMIT = 4;

    /**
     * Kind of the sessions in a split's handover. Live sessions are beside the store, and use this kind in the digest.
     */
    public static final byte SESSION = 5;

    /** Kind of the shard's control record. The meta lives beside the store, and uses this kind in the digest. */
    public static final byte META = 6;

    /** Kind of the indexes by deadline (keyspace 0) and by lease (keyspace 1). */
    public static final byte INDEX = 7;
    /** Kind of the buckets of {@code IdempotencyRecords}. */
    public static final byte IDEMPOTENCY = 8;

    /** The keyspace of {@link #IDEMPOTENCY} that has the buckets as they were at a split. */
    public static final byte SAVED_BUCKETS = 1;

    /** Kind of leases. */
    public static final byte LEASE = 9;

    /** Kind of the records that describe keyspaces. */
    public static final byte KEYSPACE = 10;

    /** Kind of the contents of keyspaces. The token of the keyspace is followed by a key of one of the other kinds. */
    public static final byte KEYSPACE_CONTENT = 11;

    /** Kind of the steps of bulk deletions. */
    public static final byte DELETION = 12;

    /** The highest of the kinds above. */
    public static final byte LAST_KIND = DELETION;

    /** Bytes before the user key of a data key in keyspace 0. */
    public static final int DATA_PREFIX_BYTES = 2;

    private InternalKey() {}

    /** Key of the record of a user key in keyspace 0. */
    public static byte[] data(byte[] userKey) {
        return data(userKey, 0, userKey.length);
    }

    /** Key of the record of a user key in keyspace 0, the user key being a slice. */
    public static byte[] data(byte[] bytes, int offset, int length) {
        byte[] key = new byte[DATA_PREFIX_BYTES + length];
        key[0] = DATA;
        System.arraycopy(bytes, offset, key, DATA_PREFIX_BYTES, length);
        return key;
    }

    /** User key of a data key in keyspace 0. */
    public static byte[] userKey(byte[] dataKey) {
        byte[] userKey = new byte[dataKey.length - DATA_PREFIX_BYTES];
        System.arraycopy(dataKey, DATA_PREFIX_BYTES, userKey, 0, userKey.length);
        return userKey;
    }

    /** First key that no data key of keyspace 0 reaches. */
    public static byte[] dataEnd() {
        return new byte[] {DATA, 1};
    }

    /** Key of the record of a user key in keyspace 0. */
    public static byte[] data(ByteString userKey) {
        return data(userKey.toByteArray());
    }

    /** First key above the data keys of a span. */
    public static byte[] dataEnd(Span span) {
        return span.end().isEmpty() ? dataEnd() : data(span.end());
    }

    /** The token of a data key. */
    public static Token tokenOf(byte[] dataKey) {
        return KeyHash.token(dataKey, DATA_PREFIX_BYTES, dataKey.length - DATA_PREFIX_BYTES);
    }

    /** A key of any kind, in a keyspace below 128. */
    public static byte[] of(byte kind, int keyspace, byte[]... parts) {
        ByteWriter out =
                new ByteWriter(DATA_PREFIX_BYTES + Long.BYTES).writeByte(kind).writeByte(keyspace);
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    /** A part of a key that sorts like the unsigned number. */
    public static byte[] number(long value) {
        return new ByteWriter(Long.BYTES).writeLong(value).toByteArray();
    }

    /** The key under which an idempotency bucket is saved for the child of a split. */
    public static byte[] savedBucket(byte[] bucketKey) {
        return of(IDEMPOTENCY, SAVED_BUCKETS, userKey(bucketKey));
    }

    /** The token in a key of the kind KEYSPACE or KEYSPACE_CONTENT. */
    public static Token keyspaceTokenOf(byte[] key) {
        return new Token(new ByteReader(key, DATA_PREFIX_BYTES, Long.BYTES).readLong());
    }
}
