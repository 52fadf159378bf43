package io.ringkv.store.query;

import com.google.protobuf.ByteString;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.ChangeType;
import io.ringkv.rpc.CountOp;
import io.ringkv.rpc.CountResult;
import io.ringkv.rpc.ScanResult;
import io.ringkv.shard.InternalKey;
import io.ringkv.shardlog.proto.ChangeRecord;
import io.ringkv.store.read.ScanRange;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.KeyCounts;
import org.jspecify.annotations.Nullable;

/**
 * Counts keys for COUNT and for keyspaces. A count at an earlier revision is the present one, corrected by the changes
 * since.
 */
public final class CountQueries {
    /** Correcting a count by this many revisions costs no more than reading a few keys. */
    private static final int FEW_REVISIONS = 16;

    private CountQueries() {}

    /** Answers COUNT; see range.proto. */
    public static QueryResult count(ShardView view, CountOp operation) {
        long current = view.meta().revision();
        long revision = operation.hasRevision() ? operation.getRevision() : current;
        Span span = Span.of(operation.getSpan());
        TokenRange tokens = ShardMapMessages.fromMessage(operation.getSpan().getTokens());
        QueryResult refusal = HistoryQueries.check(view, tokens, revision);
        if (refusal != null) {
            return refusal;
        }
        // Until the purge has ended, the parent of a split also has its child's keys.
        boolean storesNoOthers = tokens.contains(span.tokens())
                || (tokens.contains(view.meta().range())
                        && !view.summary().control().hasSplit());
        CountResult.Builder counted = storesNoOthers && !operation.getManyChanges()
                ? withoutReading(view, span, tokens, revision, current)
                : null;
        if (counted != null) {
            return QueryResult.of(revision, counted);
        }
        ScanResult.Builder page = HistoryQueries.pageAt(
                view,
                tokens,
                revision,
                new ScanRange(
                        span.start().toByteArray(),
                        span.end().isEmpty() ? null : span.end().toByteArray(),
                        Integer.MAX_VALUE,
                        Limits.MAX_PAGE_BYTES,
                        true));
        return QueryResult.of(
                revision,
                CountResult.newBuilder()
                        .setKeys(page.getEntriesCount())
                        .setNextStart(page.getNextStart())
                        .setManyChanges(storesNoOthers));
    }

    /**
     * Counts the first keys of a span, all of whose stored records count.
     *
     * @param tokens the history also has the changes of the other half of an earlier split
     * @return null if reading the keys is cheaper than the correction, or the history does not name all changes
     */
    static CountResult.@Nullable Builder withoutReading(
            ShardView view, Span span, TokenRange tokens, long revision, long current) {
        if (current - revision > HistoryQueries.STEPS_MAX) {
            return null;
        }
        KeyCounts.Counted counted = view.count(InternalKey.data(span.start()), InternalKey.dataEnd(span));
        byte[] stop = counted.next();
        ByteString next = stop == null ? ByteString.EMPTY : ByteString.copyFrom(InternalKey.userKey(stop));
        Span covered = stop == null ? span : new Span(span.start(), next);
        long keys = counted.keys();
        if (current - revision > Math.max(FEW_REVISIONS, keys)) {
            return null;
        }
        int visited = 0;
        for (long later = revision + 1; later <= current; later++) {
            ChangeRecord record = HistoryQueries.changeRecord(view, later);
            if (record == null || record.getSwept() || visited > HistoryQueries.CHANGES_MAX) {
                return null;
            }
            visited += record.getItemsCount();
            for (ChangeRecord.Item item : record.getItemsList()) {
                if (covered.contains(item.getKey())
                        && tokens.contains(KeyHash.token(item.getKey().toByteArray()))) {
                    keys += (item.getReplacedRevision() == 0 ? 0 : 1)
                            - (item.getType() == ChangeType.CHANGE_TYPE_PUT ? 1 : 0);
                }
            }
        }
        return CountResult.newBuilder().setKeys(keys).setNextStart(next);
    }
}
