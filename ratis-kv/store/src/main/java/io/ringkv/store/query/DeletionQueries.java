package io.ringkv.store.query;

import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.UndoSize;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.DeletionsOp;
import io.ringkv.rpc.DeletionsResult;
import io.ringkv.rpc.KeyspaceRecord;
import io.ringkv.shard.history.HistoryKeys;
import io.ringkv.shard.history.HistoryLog;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.ControlRecord;
import io.ringkv.store.engine.EngineStats;
import io.ringkv.store.read.ShardView;
import io.ringkv.store.storage.ShardStore.StoreCursor;
import java.util.function.Predicate;

/** Answers DELETIONS; see range.proto. */
public final class DeletionQueries {
    /** A page reads about this much, because applying may have to wait for it. */
    private static final int PAGE_BYTES = 128 << 10;

    /** What the leader knows beside the shard's records. */
    public record Leader(
            long shardTimeMillis, long wallTimeMillis, long roomBytes, EngineStats stats, boolean hasAudited) {
        long ageOf(DeletionStep step) {
            return ExpiryTime.age(
                    shardTimeMillis - step.getShardTimeMillis(), wallTimeMillis - step.getWallTimeMillis());
        }
    }

    private DeletionQueries() {}

    /** A page of steps. It has all steps of its last revision. */
    public static QueryResult steps(
            ShardView view, DeletionsOp operation, Leader leader, Predicate<Span> mayRead, boolean isAdmin) {
        if (!view.meta()
                .range()
                .contains(ShardMapMessages.fromMessage(operation.getSpan().getTokens()))) {
            return HistoryQueries.rangeChanged(view);
        }
        ControlRecord control = view.summary().control();
        DeletionsResult.Builder page = DeletionsResult.newBuilder()
                .setRoomBytes(leader.roomBytes)
                .setAudited(leader.hasAudited)
                .setKeepMillis(HistoryLog.keepMillis(control))
                .setAllKeysBytes(UndoSize.ofAll(leader.stats.keys(), leader.stats.dataBytes()));
        if (control.hasForgottenDeletion()) {
            page.setForgottenAgeMillis(leader.ageOf(control.getForgottenDeletion()));
        }
        Span wanted = Span.of(operation.getSpan());
        boolean mayReadWanted = mayRead.test(wanted);
        long before = operation.getBeforeRevision() == 0 ? Long.MAX_VALUE : operation.getBeforeRevision();
        long first = Math.min(before, control.getForgottenDeletion().getRevision());
        StoreCursor stored = view.reverseCursor(HistoryKeys.step(first, 0), HistoryKeys.step(before, 0));
        long bytes = 0;
        for (long last = 0; stored.next(); bytes += stored.record().length) {
            DeletionStep step = Protobuf.stored(DeletionStep.parser(), stored.record());
            if (operation.getMaxAgeMillis() > 0
                    && leader.shardTimeMillis - step.getShardTimeMillis() > operation.getMaxAgeMillis()) {
                break;
            }
            if (bytes >= PAGE_BYTES && step.getRevision() != last) {
                page.setNextRevision(last);
                break;
            }
            last = step.getRevision();
            boolean isWanted = step.getKeyspace().isEmpty()
                    ? wanted.overlaps(Span.of(step))
                    : operation.getKeyspaces()
                            && view.meta().range().contains(KeyspaceMessages.tokenOf(step.getKeyspace()));
            if (!isWanted || (operation.getId() != 0 && step.getId() != operation.getId())) {
                continue;
            }
            DeletionStep.Builder shown =
                    step.toBuilder().setAgeMillis(leader.ageOf(step)).setValues(valuesOf(step, view, leader));
            boolean isNative = step.getKeyspace().isEmpty();
            if (isAdmin || (isNative && mayRead.test(Span.of(step)))) {
                page.addSteps(shown);
            } else if (isNative && mayReadWanted) {
                Span visible = wanted.intersection(Span.of(step));
                page.addSteps(
                        shown.setStart(visible.start()).setEnd(visible.end()).clearUser());
            } else if (operation.getId() != 0) {
                page.setHasHiddenSteps(true);
            }
        }
        return QueryResult.of(view.meta().revision(), page);
    }

    private static DeletionStep.Values valuesOf(DeletionStep step, ShardView view, Leader leader) {
        if (!step.getKeyspace().isEmpty()) {
            KeyspaceRecord keyspace = view.summary().keyspaces().get(KeyspaceMessages.tokenOf(step.getKeyspace()));
            boolean isKept = keyspace != null
                    && keyspace.getId() == step.getKeyspaceId()
                    && keyspace.getState() == KeyspaceRecord.State.OPEN
                    && keyspace.getFloor() < step.getKeyspaceRevision();
            return isKept ? DeletionStep.Values.VALUES_KEPT : DeletionStep.Values.VALUES_COMPACTED;
        }
        if (step.getRevision() > view.summary().deletionsFloor(view.meta())) {
            return DeletionStep.Values.VALUES_KEPT;
        }
        return leader.shardTimeMillis - step.getShardTimeMillis()
                        >= HistoryLog.keepMillis(view.summary().control())
                ? DeletionStep.Values.VALUES_TOO_OLD
                : DeletionStep.Values.VALUES_DROPPED;
    }
}
