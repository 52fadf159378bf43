package io.ringkv.server.shard.txn;

import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.server.log.ByteWriter;
import io.ringkv.server.log.Protobuf;
import io.ringkv.server.proto.CommitRecord;
import io.ringkv.server.proto.PartRecord;
import io.ringkv.server.shard.InternalKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard's prepared parts with their locks, and the commit records of the transactions whose home it is. It is an index
 * of those records in the store, and so is rebuilt from them.
 *
 * <p>One thread applies entries. Any thread may read it.
 *
 * <p>Invariant: readers see an exclusive lock before the entry that takes it is visible, and until the
 * entry that releases it is visible.
 */
public final class TransactionTable {
    /** The heap that a lock takes beside its key, about. */
    private static final int LOCK_BYTES = 128;

    /**
     * A prepared part, without its values.
     *
     * @param prepareId the revision that its PREPARE consumed
     * @param floor the floor of its session at the home
     * @param sinceMillis the shard time of its PREPARE
     */
    public record Part(TxnId id, long prepareId, long floor, long sinceMillis) {}

    /**
     * An exclusive lock.
     *
     * @param dataKey the internal key
     * @param prepareId the part that holds it
     */
    public record Lock(byte[] dataKey, long prepareId) {}

    private final Map<byte[], Part> parts = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final Map<byte[], CommitRecord> commits = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final Map<ByteBuffer, Long> writers = new ConcurrentHashMap<>();
    private final Map<ByteBuffer, Integer> readers = new ConcurrentHashMap<>();
    private final NavigableMap<byte[], Long> visible = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final List<byte[]> released = new ArrayList<>();
    private long bytes;

    /** The internal key of a transaction's part ({@link InternalKey#INTENT}) or commit record ({@link InternalKey#COMMIT}). */
    static byte[] keyOf(byte kind, TxnId id) {
        return InternalKey.of(
                kind,
                0,
                new ByteWriter(20)
                        .writeInt(id.getHome())
                        .writeLong(id.getSession())
                        .writeLong(id.getSequence())
                        .toByteArray());
    }

    /** Indexes a part or commit record that has been added to the store, or removed from it. */
    public void index(byte[] key, byte[] record, boolean added) {
        long size = record.length;
        if (key[0] == InternalKey.INTENT) {
            size += LOCK_BYTES * indexPart(key, Protobuf.stored(PartRecord.parser(), record), added);
        } else if (added) {
            commits.put(key, Protobuf.stored(CommitRecord.parser(), record));
        } else {
            commits.remove(key);
        }
        bytes += added ? size : -size;
    }

    /** Returns the number of locks. */
    private long indexPart(byte[] key, PartRecord record, boolean added) {
        PrepareOp operation = record.getOperation();
        if (added) {
            parts.put(
                    key,
                    new Part(operation.getId(), record.getPrepareId(), operation.getFloor(), record.getSinceMillis()));
        } else {
            parts.remove(key);
        }
        for (TxnCheck check : operation.getChecksList()) {
            readers.merge(
                    ByteBuffer.wrap(InternalKey.data(check.getKey())),
                    added ? 1 : -1,
                    (count, change) -> count + change == 0 ? null : count + change);
        }
        for (TxnWrite write : operation.getWritesList()) {
            byte[] dataKey = InternalKey.data(TxnMessages.keyOf(write.getItem()));
            if (added) {
                writers.put(ByteBuffer.wrap(dataKey), record.getPrepareId());
                visible.putIfAbsent(dataKey, record.getPrepareId());
            } else {
                writers.remove(ByteBuffer.wrap(dataKey));
                released.add(dataKey);
            }
        }
        return (long) operation.getChecksCount() + operation.getWritesCount();
    }

    /** Lets readers see the releases of the last entry. Call it once that entry is visible. */
    public void publishReleases() {
        if (!released.isEmpty()) {
            for (byte[] key : released) {
                Long next = writers.get(ByteBuffer.wrap(key));
                if (next == null) {
                    visible.remove(key);
                } else {
                    visible.put(key, next);
                }
            }
            released.clear();
        }
    }

    /** Whether a part has read or written the key, so that nobody else may write it. */
    public boolean isLocked(byte[] dataKey) {
        return isWriteLocked(dataKey) || (!readers.isEmpty() && readers.containsKey(ByteBuffer.wrap(dataKey)));
    }

    public boolean isWriteLocked(byte[] dataKey) {
        return !writers.isEmpty() && writers.containsKey(ByteBuffer.wrap(dataKey));
    }

    /** The estimated heap of all parts and commit records, counting values too. */
    long bytes() {
        return bytes;
    }

    public @Nullable Part part(TxnId id) {
        return parts.get(keyOf(InternalKey.INTENT, id));
    }

    @Nullable
    CommitRecord commit(TxnId id) {
        return commits.get(keyOf(InternalKey.COMMIT, id));
    }

    /** Whether any key has an exclusive lock. */
    public boolean hasLocks() {
        return !visible.isEmpty();
    }

    /** The exclusive lock on a key, or null. */
    public @Nullable Lock lockOf(byte[] dataKey) {
        Long prepareId = visible.get(dataKey);
        return prepareId == null ? null : new Lock(dataKey, prepareId);
    }

    /** The first exclusive lock at or after a key, or null. */
    public @Nullable Lock firstLock(byte[] dataKey) {
        Map.Entry<byte[], Long> first = visible.ceilingEntry(dataKey);
        return first == null ? null : new Lock(first.getKey(), first.getValue());
    }

    /** A live view of the parts. */
    public Collection<Part> parts() {
        return Collections.unmodifiableCollection(parts.values());
    }

    /** A live view of the commit records. */
    public Collection<CommitRecord> commits() {
        return Collections.unmodifiableCollection(commits.values());
    }
}
