package io.ringkv.shard.txn;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.write.EntryChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Applies one DELETE_RANGE; see range.proto. Each key is deleted as DELETE would, so watches, snapshots and expiry need
 * no rule for it.
 *
 * <p>Invariant: it runs only while no transaction has a lock in its span. So it misses no key of an acknowledged
 * commit, and changes nothing that a prepared one has read.
 */
public final class RangeDeletion {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** What one operation deletes, so that the shard's other users wait only for milliseconds. */
    private static final int KEYS_MAX = 4_000;

    private static final long RECORD_BYTES_MAX = 4 << 20;

    /** A watch gets all keys of a revision in one reply. */
    private static final long KEY_BYTES_MAX = 512 << 10;

    private static final int HEAP_BYTES_PER_KEY = 256;

    private final List<Map.Entry<byte[], byte[]>> found = new ArrayList<>();
    private long keyBytes;
    private long recordBytes;
    private byte @Nullable [] next;

    private RangeDeletion() {}

    public static OperationOutcome apply(EntryChanges changes, DeleteRangeOp operation) {
        Span span = Span.of(operation.getSpan());
        TokenRange tokens = ShardMapMessages.fromMessage(operation.getSpan().getTokens());
        ErrorCode owner = changes.checkOwner(tokens, ErrorCode.RANGE_CHANGED);
        if (owner != ErrorCode.OK) {
            return OperationOutcome.of(owner);
        }
        if (changes.state().control().getPaused()
                || changes.state().transactions().isLocked(span)) {
            return OperationOutcome.of(ErrorCode.LOCKED);
        }
        RangeDeletion step = new RangeDeletion();
        changes.reads().countScan();
        changes.scan(span, step::tryAdd);
        return step.delete(changes, tokens, operation.getDeletion());
    }

    /**
     * Keeps the deleted values if a transaction empties a scanned range. Clients of release 0.5 do not say whether a
     * transaction is a bulk deletion, and neither do logs below feature level 6. Call it before the writes.
     */
    static void keepIfLegacyDeletion(EntryChanges changes, List<SpanCheck> scans, List<TxnWrite> writes) {
        if (scans.stream().anyMatch(scan -> deletedKeys(scan, writes) > 0)) {
            changes.keepDeletions();
        }
    }

    /**
     * How many keys such a transaction deletes in a scanned range. It is 0 unless it writes all of them, and for the
     * only key of a limited scan.
     */
    public static int deletedKeys(SpanCheck scan, List<TxnWrite> writes) {
        Span span = Span.of(scan.getSpan());
        List<BatchItem> inside = writes.stream()
                .map(TxnWrite::getItem)
                .filter(item -> span.contains(TxnMessages.keyOf(item)))
                .toList();
        long deleted = inside.stream()
                .filter(item -> item.hasDelete()
                        && (scan.getKeys() > 1 || !endsAt(span, item.getDelete().getKey())))
                .count();
        return inside.size() < scan.getKeys() ? 0 : (int) Math.min(deleted, scan.getKeys());
    }

    /** Whether the limit of a scan has cut its range short at this key. */
    private static boolean endsAt(Span span, ByteString key) {
        return span.equals(span.through(key, false)) || (span.start().equals(key) && !span.equals(Span.ofPrefix(key)));
    }

    private boolean tryAdd(byte[] key, byte[] record) {
        if (found.size() == KEYS_MAX || keyBytes >= KEY_BYTES_MAX || recordBytes >= RECORD_BYTES_MAX) {
            next = InternalKey.userKey(key);
            return false;
        }
        keyBytes += key.length;
        recordBytes += record.length;
        return found.add(Map.entry(key, record));
    }

    private OperationOutcome delete(EntryChanges changes, TokenRange tokens, BulkDelete deletion) {
        changes.countHeapBytes((long) HEAP_BYTES_PER_KEY * found.size() + keyBytes + recordBytes);
        // The parent of a split may still store its child's keys.
        found.removeIf(each -> !tokens.contains(InternalKey.tokenOf(each.getKey())));
        long revision = 0;
        if (!found.isEmpty() && deletion.getRangesCount() > 0) {
            changes.deletions().begin(deletion);
            revision = changes.consumeRevision();
            changes.deleteInBulk(deletion, 1, found);
        } else if (!found.isEmpty()) {
            changes.keepDeletions();
            revision = changes.consumeRevision();
            found.forEach(each -> changes.changeKey(each.getKey(), each.getValue(), ChangeSet.tombstone(), false));
        }
        return next == null
                ? OperationOutcome.ok(revision, found.size())
                : new OperationOutcome(
                        ErrorCode.OK,
                        revision,
                        found.size(),
                        1,
                        Entry.newBuilder()
                                .setKey(ByteString.copyFrom(next))
                                .build()
                                .toByteArray(),
                        0,
                        false);
    }
}
