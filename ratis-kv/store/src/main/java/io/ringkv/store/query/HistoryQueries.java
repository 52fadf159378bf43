package io.ringkv.store.query;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.KeyFilter;
import io.ringkv.common.wire.KeyFilterIndex;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.Change;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.ChangesResult;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.Entry;
import io.ringkv.rpc.ScanAtOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.rpc.VersionsOp;
import io.ringkv.rpc.VersionsResult;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.KeyChange;
import io.ringkv.shard.ShardMeta;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shard.history.OldVersion;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ChangeRecord;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.feed.ReplicaFeed;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardReader;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Answers CHANGES, SCAN_AT and VERSIONS; see history.proto.
 *
 * <p>Invariant: a page checks range and floor in the view from which it takes its entries and its next position. So a
 * position never overtakes a change, and trimming never drops one unnoticed.
 */
public final class HistoryQueries {
    /** A page reads at most this many revisions or keys, because applying may have to wait for it. */
    static final int STEPS_MAX = 1_024;

    /** The same bound for the changed keys of all those revisions, each of which may have thousands. */
    static final int CHANGES_MAX = 16_384;

    static final long READ_BYTES_MAX = 8L << 20;

    private HistoryQueries() {}

    /** The change record of a revision; null if it is not kept. */
    public static @Nullable ChangeRecord changeRecord(ShardView view, long revision) {
        byte[] stored = view.record(HistoryKeys.change(revision));
        return stored == null ? null : Protobuf.stored(ChangeRecord.parser(), stored);
    }

    /** The revision after which a watch or snapshot begins, at this shard time. */
    public static QueryResult start(ShardView view, ChangesOp operation, long now) {
        ControlRecord control = view.summary().control();
        return view.meta().range().contains(ShardMapMessages.fromMessage(operation.getRange()))
                ? QueryResult.of(
                        view.meta().revision(),
                        ChangesResult.newBuilder()
                                .setRetaining(HistoryLog.isRetaining(control, now))
                                .setRetainedMillis(Math.max(0, control.getHistoryUntilMillis() - now))
                                .setFloor(floorOf(view, operation.getDeletions()))
                                .setKeepMillis(HistoryLog.keepMillis(control)))
                : rangeChanged(view);
    }

    /** A page of changes after a revision, which is at least that of the operation. */
    public static QueryResult changes(ShardView view, ChangesOp operation, long after, long wallTimeMillis) {
        TokenRange range = ShardMapMessages.fromMessage(operation.getRange());
        boolean deletions = operation.getDeletions();
        QueryResult refusal = check(view, range, after, floorOf(view, deletions));
        if (refusal != null) {
            return refusal;
        }
        long through = Math.min(
                view.meta().revision(),
                operation.getThroughRevision() > 0 ? operation.getThroughRevision() : Long.MAX_VALUE);
        ChangesResult.Builder page =
                ChangesResult.newBuilder().setThroughRevision(operation.getConfirm() ? through : 0);
        long last = Math.min(through, after + (operation.getSkip() > 0 ? 1 : STEPS_MAX));
        long revision = after;
        long bytes = 0;
        KeyFilterIndex<Boolean> filters = new KeyFilterIndex<>();
        if (revision < last) {
            KeyFilter.of(operation).forEach(filter -> filters.add(filter, true));
        }
        for (int visited = 0; revision < last && bytes < Limits.MAX_PAGE_BYTES && visited < CHANGES_MAX; ) {
            ChangeRecord record = changeRecord(view, ++revision);
            if (record == null && deletions) {
                revision = Math.min(through, nextRecordAfter(view, revision) - 1);
                continue;
            } else if (record == null) {
                return gone(view, after);
            }
            visited += record.getItemsCount();
            for (int at = Math.max(0, operation.getSkip()); at < record.getItemsCount(); at++) {
                ChangeRecord.Item item = record.getItems(at);
                if ((deletions && item.getType() == ChangeType.CHANGE_TYPE_PUT)
                        || (operation.hasStep() && !isOfStep(operation.getStep(), record, item))
                        || filters.matching(item.getKey()).isEmpty()
                        || !range.contains(KeyHash.token(item.getKey().toByteArray()))) {
                    continue;
                }
                if (operation.getConfirm()) {
                    return QueryResult.of(revision, page.setChanged(true));
                }
                if (operation.getWithPrevious() && bytes >= Limits.MAX_PAGE_BYTES) {
                    // The values that one revision has replaced may exceed a frame.
                    return QueryResult.of(revision - 1, page.setMore(true).setSkip(at));
                }
                Change change = changeAt(view, item, revision);
                if (change != null && operation.getWithPrevious() && item.getReplacedRevision() != 0) {
                    Entry previous = replacedBy(view, item);
                    change = previous == null
                            ? null
                            : change.toBuilder()
                                    .setPrevious(previous)
                                    .setTimeMillis(record.getTimeMillis())
                                    .setWallTimeMillis(record.getWallTimeMillis())
                                    .setBulk(item.getDeletionRange() != 0)
                                    .build();
                }
                if (change == null) {
                    return gone(view, after);
                }
                page.addChanges(change);
                if (change.getWallTimeMillis() != 0) {
                    page.setWallTimeMillis(wallTimeMillis);
                }
                bytes += change.getSerializedSize();
            }
        }
        return QueryResult.of(revision, page.setMore(revision < through));
    }

    /**
     * Like {@link #changes} for all keys of a range, from the replica's feed. Null if that lacks the next change.
     * Applying does not wait for it.
     *
     * @param meta of a state that the reader has had
     */
    public static @Nullable QueryResult changesInFeed(
            ShardReader reader, ShardMeta meta, ChangesOp operation, long after) {
        TokenRange range = ShardMapMessages.fromMessage(operation.getRange());
        ReplicaFeed.Page found = meta.range().contains(range) ? reader.readFeed(after, meta.revision()) : null;
        if (found == null) {
            return null;
        }
        ChangesResult.Builder page = ChangesResult.newBuilder().setMore(found.through() < meta.revision());
        for (KeyChange change : found.changes()) {
            if (range.contains(InternalKey.tokenOf(change.dataKey()))) {
                byte[] key = InternalKey.userKey(change.dataKey());
                page.addChanges(
                        change.type() == ChangeType.CHANGE_TYPE_PUT
                                ? put(key, change.record())
                                : deletion(key, change.type(), change.revision()));
            }
        }
        return QueryResult.of(found.through(), page);
    }

    private static boolean isOfStep(DeletionStep step, ChangeRecord record, ChangeRecord.Item item) {
        return record.getDeletion() == step.getId()
                && item.getDeletionRange() == step.getRange()
                && Span.of(step).contains(item.getKey());
    }

    private static long nextRecordAfter(ShardView view, long revision) {
        StoreCursor later = view.cursor(HistoryKeys.change(revision), HistoryKeys.change(Long.MAX_VALUE));
        return later.next() ? HistoryKeys.revisionOf(later.key()) : Long.MAX_VALUE;
    }

    private static long floorOf(ShardView view, boolean deletions) {
        return deletions
                ? view.summary().deletionsFloor(view.meta())
                : view.summary().historyFloor(view.meta());
    }

    /** The entry that a change has replaced; null if there was none, or it is not kept. */
    static @Nullable Entry replacedBy(ShardView view, ChangeRecord.Item item) {
        byte[] key = item.getKey().toByteArray();
        byte[] old = item.getReplacedRevision() == 0
                ? null
                : view.record(HistoryKeys.version(key, item.getReplacedRevision()));
        return old == null
                ? null
                : DataRecord.parse(OldVersion.parse(old).record()).toEntry(key, true);
    }

    static @Nullable Change changeAt(ShardView view, ChangeRecord.Item item, long revision) {
        byte[] key = item.getKey().toByteArray();
        if (item.getType() != ChangeType.CHANGE_TYPE_PUT) {
            return deletion(key, item.getType(), revision);
        }
        byte[] current = view.record(InternalKey.data(key));
        if (current != null && DataRecord.modRevisionOf(current) == revision) {
            return put(key, current);
        }
        byte[] old = view.record(HistoryKeys.version(key, revision));
        return old == null ? null : put(key, OldVersion.parse(old).record());
    }

    /** A page of the keys as they were at a revision. */
    public static QueryResult scanAt(ShardView view, ScanAtOp operation, ScanRange scan) {
        TokenRange range = ShardMapMessages.fromMessage(operation.getRange());
        long revision = operation.getOrLater()
                ? Math.max(operation.getRevision(), view.meta().revision())
                : operation.getRevision();
        long floor = floorOf(view, false);
        QueryResult refusal =
                check(view, range, revision, revision < floor && hasOldVersionAt(view, scan, revision) ? 0 : floor);
        return refusal != null ? refusal : QueryResult.of(revision, pageAt(view, range, revision, scan));
    }

    /**
     * Whether a scan is of one key, and a kept version spans the revision or was deleted by it. No change that the
     * history lacks can then alter the answer. So every revision that {@link #versions} lists can be read.
     */
    private static boolean hasOldVersionAt(ShardView view, ScanRange scan, long revision) {
        byte[] key = scan.start();
        if (!Arrays.equals(scan.end(), Arrays.copyOf(key, key.length + 1))) {
            return false;
        }
        StoreCursor versions = view.cursor(HistoryKeys.version(key, revision), HistoryKeys.version(key, 0));
        if (!versions.next()) {
            return false;
        }
        OldVersion old = OldVersion.parse(versions.record());
        return old.replacedAt() > floorOf(view, true)
                && (old.replacedAt() > revision
                        || (old.replacedAt() == revision && old.replacedBy() != ChangeType.CHANGE_TYPE_PUT));
    }

    static ScanResult.Builder pageAt(ShardView view, TokenRange range, long revision, ScanRange scan) {
        ScanResult.Builder page = ScanResult.newBuilder();
        KeysAtRevision keys = new KeysAtRevision(view, scan.start(), scan.end(), scan.reverse());
        long bytes = 0;
        for (int step = 0; ; step++) {
            byte[] key = keys.peek();
            if (key == null) {
                return page;
            }
            if (step == STEPS_MAX
                    || page.getEntriesCount() == scan.limit()
                    || bytes >= scan.byteLimit()
                    || keys.bytesRead() >= READ_BYTES_MAX) {
                return page.setMore(true).setNextStart(ByteString.copyFrom(scan.positionOf(key)));
            }
            byte[] record = keys.take(key, revision);
            if (record != null && range.contains(KeyHash.token(key))) {
                Entry entry = DataRecord.parse(record).toEntry(key, !scan.keysOnly());
                page.addEntries(entry);
                bytes += key.length + entry.getValue().size();
            }
        }
    }

    /** A page of one key's changes, newest first. It also has the deletions that are kept below the floor. */
    public static QueryResult versions(ShardView view, VersionsOp operation) {
        byte[] key = operation.getKey().toByteArray();
        if (!view.meta().range().contains(KeyHash.token(key))) {
            return rangeChanged(view);
        }
        long before = operation.getBeforeRevision() == 0 ? Long.MAX_VALUE : operation.getBeforeRevision();
        long floor = floorOf(view, operation.getDeletions());
        VersionsResult.Builder page = VersionsResult.newBuilder()
                .setFloor(floor)
                .setRetaining(HistoryLog.isComplete(view.summary().control()))
                .setSettings(view.summary().control().getHistorySettings());
        byte[] current = view.record(InternalKey.data(key));
        long bytes = 0;
        if (current != null && DataRecord.modRevisionOf(current) < before) {
            page.addChanges(put(key, current));
            bytes += current.length;
        }
        StoreCursor cursor = view.cursor(HistoryKeys.version(key, before - 1), HistoryKeys.version(key, 0));
        while (!(operation.getNewestOnly() && page.getChangesCount() > 0)
                && cursor.next()
                && Arrays.equals(HistoryKeys.userKeyOf(cursor.key()), key)) {
            OldVersion old = OldVersion.parse(cursor.record());
            if (old.replacedAt() <= floorOf(view, true)) {
                break;
            }
            if (page.getChangesCount() >= STEPS_MAX || bytes >= Limits.MAX_PAGE_BYTES) {
                page.setMore(true);
                break;
            }
            if (old.replacedBy() != ChangeType.CHANGE_TYPE_PUT && old.replacedAt() < before) {
                page.addChanges(deletion(key, old.replacedBy(), old.replacedAt()));
            }
            if (operation.getNewestOnly()) {
                page.setDeletedAgain(old.isDeletedAgain());
                break;
            }
            page.addChanges(put(key, old.record()));
            bytes += 2L * key.length + old.record().length;
        }
        return QueryResult.of(view.meta().revision(), page);
    }

    static @Nullable QueryResult check(ShardView view, TokenRange range, long revision) {
        return check(view, range, revision, floorOf(view, false));
    }

    private static @Nullable QueryResult check(ShardView view, TokenRange range, long revision, long floor) {
        ShardMeta meta = view.meta();
        if (!meta.range().contains(range)) {
            return rangeChanged(view);
        }
        if (Long.compareUnsigned(revision, meta.revision()) > 0) {
            return QueryResult.refused(
                    ErrorCode.REVISION_NOT_REACHED,
                    view.summary().historyFloor(meta),
                    "Shard " + meta.shard() + " is at revision " + meta.revision() + ", below "
                            + Long.toUnsignedString(revision));
        }
        return revision < floor ? gone(view, revision) : null;
    }

    static QueryResult rangeChanged(ShardView view) {
        return QueryResult.refused(
                ErrorCode.RANGE_CHANGED,
                0,
                "Shard " + view.meta().shard() + " holds only the tokens "
                        + view.meta().range());
    }

    private static QueryResult gone(ShardView view, long revision) {
        long floor = view.summary().historyFloor(view.meta());
        ControlRecord control = view.summary().control();
        String has = HistoryLog.isComplete(control) || floor < view.meta().revision()
                ? " has its history from revision "
                : " keeps no history and is at revision ";
        return QueryResult.refused(
                ErrorCode.HISTORY_GONE,
                floor,
                "Shard " + view.meta().shard() + has + floor + ", so revision " + revision + " cannot be read"
                        + causeOfLoss(control, revision));
    }

    private static String causeOfLoss(ControlRecord control, long revision) {
        if (control.getHistoryOn() && (!HistoryLog.isComplete(control) || revision >= control.getHistoryFloor())) {
            return ". While nothing watches the shard or backs it up, it records deletions but no puts";
        }
        return control.getRoomBytes() == 0
                ? ""
                : ". It drops even pinned history beyond " + (HistoryLog.roomBytes(control) >> 20)
                        + " MiB, or less if its disk fills up";
    }

    private static Change put(byte[] key, byte[] record) {
        return Change.newBuilder()
                .setEntry(DataRecord.parse(record).toEntry(key, true))
                .build();
    }

    private static Change deletion(byte[] key, ChangeType type, long revision) {
        return Change.newBuilder()
                .setType(type)
                .setEntry(Entry.newBuilder().setKey(ByteString.copyFrom(key)).setModRevision(revision))
                .build();
    }
}
