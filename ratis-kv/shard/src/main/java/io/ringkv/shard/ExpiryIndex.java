package io.ringkv.shard;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.shardlog.ByteReader;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The two indexes with which a leader finds what has expired: keys and leases by deadline, and keys by lease. An index
 * entry has everything in its key, and exists exactly while the record that it names has that deadline or lease.
 */
public final class ExpiryIndex {
    private static final int BY_DEADLINE = 0;
    private static final int BY_LEASE = 1;
    private static final int PREFIX_BYTES = 2;
    private static final byte[] PRESENT = {1};

    private ExpiryIndex() {}

    /** The record of every index entry. */
    public static byte[] present() {
        return PRESENT.clone();
    }

    /** The index entry of a key or lease with this deadline. */
    public static byte[] byDeadline(long deadline, byte[] internalKey) {
        return InternalKey.of(InternalKey.INDEX, BY_DEADLINE, InternalKey.number(deadline), internalKey);
    }

    /** The index entry of a key that is attached to this lease. */
    public static byte[] byLease(ByteString lease, byte[] dataKey) {
        return InternalKey.of(InternalKey.INDEX, BY_LEASE, lease.toByteArray(), dataKey);
    }

    /** The deadline of an index entry; {@link Long#MAX_VALUE} for any other internal key. */
    public static long deadlineOf(byte[] key) {
        return key[0] == InternalKey.INDEX && key[1] == BY_DEADLINE
                ? new ByteReader(key, PREFIX_BYTES, Long.BYTES).readLong()
                : Long.MAX_VALUE;
    }

    /** The lease of an index entry; empty for any other internal key. */
    public static ByteString leaseOf(byte[] key) {
        return key[0] == InternalKey.INDEX && key[1] == BY_LEASE
                ? ByteString.copyFrom(key, PREFIX_BYTES, Limits.LEASE_ID_BYTES)
                : ByteString.EMPTY;
    }

    /** The internal key that an index entry names. */
    public static ByteString targetOf(byte[] entry) {
        int from = PREFIX_BYTES + (entry[1] == BY_DEADLINE ? Long.BYTES : Limits.LEASE_ID_BYTES);
        return ByteString.copyFrom(entry, from, entry.length - from);
    }

    /** Follows a change of a user's key. */
    public static void update(RecordChanges changes, byte[] dataKey, byte @Nullable [] before, byte[] after) {
        move(changes, entryOf(dataKey, before), entryOf(dataKey, after));
    }

    /** Replaces an index entry; null stands for none. */
    public static void move(RecordChanges changes, byte @Nullable [] from, byte @Nullable [] to) {
        if (Arrays.equals(from, to)) {
            return;
        }
        if (from != null) {
            changes.remove(from);
        }
        if (to != null) {
            changes.set(to, PRESENT);
            if (to[1] == BY_LEASE) {
                changes.state().attachedLeases().add(leaseOf(to));
            }
        }
    }

    /** The index entry of a user's key with this record; null if it has none. */
    public static byte @Nullable [] entryOf(byte[] dataKey, byte @Nullable [] stored) {
        if (stored == null || !DataRecord.hasFields(stored)) {
            return null;
        }
        DataRecord record = DataRecord.parse(stored);
        if (record.expiresAt() != 0) {
            return byDeadline(record.expiresAt(), dataKey);
        }
        return record.lease().isEmpty() ? null : byLease(record.lease(), dataKey);
    }
}
