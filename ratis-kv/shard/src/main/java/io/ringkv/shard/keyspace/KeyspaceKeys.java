package io.ringkv.shard.keyspace;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.ring.Token;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.rpc.KeyspaceRecord.Sweep;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.LeaseRecord;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The internal keys of one keyspace, and what its stored records mean. Inside, a keyspace uses the same keys as a shard
 * for its data, history and leases. The store has each of these inner keys behind a prefix with the token, which no
 * native request can name.
 */
public final class KeyspaceKeys {
    private static final int PREFIX_BYTES = InternalKey.DATA_PREFIX_BYTES + Long.BYTES;

    /** The inner key, without a record, by which the index by deadline asks for the next step of the sweeps. */
    static final byte[] SWEEP = {InternalKey.HISTORY};

    private final byte[] prefix;

    public KeyspaceKeys(Token token) {
        prefix = InternalKey.of(InternalKey.KEYSPACE_CONTENT, 0, InternalKey.number(token.bits()));
    }

    /** The key of the {@link KeyspaceRecord}. */
    public byte[] description() {
        return InternalKey.of(InternalKey.KEYSPACE, 0, InternalKey.userKey(prefix));
    }

    public byte[] outer(byte[] inner) {
        byte[] key = Arrays.copyOf(prefix, PREFIX_BYTES + inner.length);
        System.arraycopy(inner, 0, key, PREFIX_BYTES, inner.length);
        return key;
    }

    public static byte[] inner(byte[] outer) {
        return Arrays.copyOfRange(outer, PREFIX_BYTES, outer.length);
    }

    /**
     * The key that follows the lease in an inner entry of the index by lease, or the revision in a result of
     * {@link #swept}.
     */
    public static byte[] keyIn(byte[] entry) {
        return Arrays.copyOfRange(entry, InternalKey.DATA_PREFIX_BYTES + Long.BYTES, entry.length);
    }

    /** The key, without a record, that stands for the next step of the sweeps in the shard's index by deadline. */
    public byte[] sweep() {
        return outer(SWEEP);
    }

    /** The deadline that a record of a keyspace's contents has in the shard's index; 0 if it has none. */
    public static long deadlineOf(byte[] outer, byte[] record, KeyspaceRecord.State state) {
        return switch (outer[PREFIX_BYTES]) {
            case InternalKey.LEASE -> state == KeyspaceRecord.State.LOADING ? 0 : leaseDeadlineOf(record);
            case InternalKey.INTENT -> uploadDeadlineOf(record);
            default -> 0;
        };
    }

    /**
     * The inner key that says that a sweep has deleted this key at this revision. Its record is the key's last mod
     * revision.
     */
    public static byte[] swept(long revision, byte[] key) {
        return InternalKey.of(InternalKey.HISTORY, 0, InternalKey.number(revision), key);
    }

    /** The deadline of a lease; 0 for null. */
    static long leaseDeadlineOf(byte @Nullable [] lease) {
        return lease == null ? 0 : Protobuf.stored(LeaseRecord.parser(), lease).getDeadlineMillis();
    }

    /** The deadline of a part of an upload; 0 for null. */
    static long uploadDeadlineOf(byte @Nullable [] part) {
        return part == null ? 0 : ByteBuffer.wrap(part).getLong();
    }

    /** The revision at which a sweep has deleted the record of a user's key; {@link Long#MAX_VALUE} if none has. */
    public static long sweptAt(List<Sweep> sweeps, byte[] key, byte[] record) {
        for (Sweep sweep : sweeps) {
            if (DataRecord.modRevisionOf(record) < sweep.getRevision()
                    && KeyspaceMessages.contains(sweep.getSpan(), UnsafeByteOperations.unsafeWrap(key))
                    && (sweep.getLease().isEmpty() || sweep.getLease().equals(leaseOf(record)))) {
                return sweep.getRevision();
            }
        }
        return Long.MAX_VALUE;
    }

    static ByteString leaseOf(byte @Nullable [] record) {
        return record == null || !DataRecord.hasFields(record)
                ? ByteString.EMPTY
                : DataRecord.parse(record).lease();
    }
}
