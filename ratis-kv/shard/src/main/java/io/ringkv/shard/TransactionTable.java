package io.ringkv.shard;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.SpanUnion;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shardlog.ByteWriter;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.CommitRecord;
import io.ringkv.shardlog.proto.PartRecord;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * A shard's prepared parts with their locks, and the commit records of the transactions whose home it is. It is an
 * index of those records in the store, and so is rebuilt from them.
 *
 * <p>One thread applies entries. Any thread may read it.
 *
 * <p>Invariant: readers see an exclusive lock before the entry that takes it is visible, and until the entry that
 * releases it is visible.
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
    private final NavigableMap<byte[], Long> writers = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final NavigableMap<byte[], Integer> readers = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final Multiset<Span> spans = ConcurrentHashMultiset.create();
    private final NavigableMap<byte[], Long> visible = new ConcurrentSkipListMap<>(Arrays::compareUnsigned);
    private final List<byte[]> released = new ArrayList<>();
    private volatile SpanUnion scanned = new SpanUnion(List.of());
    private long bytes;

    /**
     * The internal key of a transaction's part ({@link InternalKey#INTENT}) or commit record
     * ({@link InternalKey#COMMIT}).
     */
    public static byte[] keyOf(byte kind, TxnId id) {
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
                    InternalKey.data(check.getKey()),
                    added ? 1 : -1,
                    (count, change) -> count + change == 0 ? null : count + change);
        }
        for (TxnWrite write : operation.getWritesList()) {
            byte[] dataKey = InternalKey.data(TxnMessages.keyOf(write.getItem()));
            if (added) {
                writers.put(dataKey, record.getPrepareId());
                visible.putIfAbsent(dataKey, record.getPrepareId());
            } else {
                writers.remove(dataKey);
                released.add(dataKey);
            }
        }
        for (SpanCheck check : operation.getSpansList()) {
            if (added) {
                spans.add(Span.of(check.getSpan()));
            } else {
                spans.remove(Span.of(check.getSpan()));
            }
        }
        if (operation.getSpansCount() > 0) {
            scanned = new SpanUnion(spans.elementSet());
        }
        return (long) operation.getChecksCount() + operation.getSpansCount() + operation.getWritesCount();
    }

    /** Lets readers see the releases of the last entry. Call it once that entry is visible. */
    public void publishReleases() {
        if (!released.isEmpty()) {
            for (byte[] key : released) {
                Long next = writers.get(key);
                if (next == null) {
                    visible.remove(key);
                } else {
                    visible.put(key, next);
                }
            }
            released.clear();
        }
    }

    /** Whether a part has read, scanned or written the key, so that nobody else may write it. */
    public boolean isLocked(byte[] dataKey) {
        return isWriteLocked(dataKey)
                || (!readers.isEmpty() && readers.containsKey(dataKey))
                || (!spans.isEmpty() && isScanned(dataKey));
    }

    /** Whether any key of a span {@linkplain #isLocked(byte[]) is locked}. */
    public boolean isLocked(Span span) {
        return isWriteLocked(span)
                || hasKeyIn(readers, span)
                || spans.elementSet().stream().anyMatch(span::overlaps);
    }

    /** Expiry also asks for the keys of leases and keyspaces, which no span holds. */
    private boolean isScanned(byte[] key) {
        ByteString userKey = ByteString.copyFrom(InternalKey.userKey(key));
        return key[0] == InternalKey.DATA && scanned.covers(Span.ofKey(userKey));
    }

    private static boolean hasKeyIn(NavigableMap<byte[], ?> locks, Span span) {
        byte[] first = locks.ceilingKey(InternalKey.data(span.start()));
        return first != null && Arrays.compareUnsigned(first, InternalKey.dataEnd(span)) < 0;
    }

    public int spanCount() {
        return spans.size();
    }

    public boolean isWriteLocked(Span span) {
        return hasKeyIn(writers, span);
    }

    public boolean isWriteLocked(byte[] dataKey) {
        return !writers.isEmpty() && writers.containsKey(dataKey);
    }

    /** The estimated heap of all parts and commit records, counting values too. */
    public long bytes() {
        return bytes;
    }

    public @Nullable Part part(TxnId id) {
        return parts.get(keyOf(InternalKey.INTENT, id));
    }

    public @Nullable CommitRecord commit(TxnId id) {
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

    /** The first exclusive lock that a scan in this direction meets between two internal keys, or null. */
    public @Nullable Lock firstLock(byte[] from, byte[] end, boolean reverse) {
        Map.Entry<byte[], Long> first = reverse ? visible.lowerEntry(end) : visible.ceilingEntry(from);
        return first == null
                        || Arrays.compareUnsigned(first.getKey(), from) < 0
                        || Arrays.compareUnsigned(first.getKey(), end) >= 0
                ? null
                : new Lock(first.getKey(), first.getValue());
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
