package io.ringkv.shard.history;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeletionStep;
import io.ringkv.rpc.KeyspaceRecordOrBuilder;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.RecordChanges;
import io.ringkv.shardlog.proto.ControlRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores the steps of bulk deletions, and decides whether the deletion of a key may still be undone.
 *
 * <p>Invariants: a step stays at least as long as its change record, and after that until {@link HistoryLog#STEPS_KEPT}
 * later ones exist, so an undo can count the keys that the history has dropped. A deletion is undone only while it is
 * the last thing that any request did to its key.
 */
public final class DeletionLog {
    private final RecordChanges changes;
    private final HistoryLog history;

    public DeletionLog(RecordChanges changes, HistoryLog history) {
        this.changes = changes;
        this.history = history;
    }

    private ControlRecord control() {
        return changes.state().control();
    }

    /** Call it before the operation consumes its revision. */
    public void begin(BulkDelete deletion) {
        history.keepDeletions();
        history.setRoom(deletion.getRoomBytes());
    }

    /** Stores the step that has deleted keys of a range at the current revision. */
    public void noteStep(BulkDelete deletion, int range, long keys, long bytes) {
        DeletionStep.Builder step = step(deletion, range, keys).setBytes(bytes);
        changes.setControl(control().toBuilder().setLatestDeletion(step));
        store(step, Span.of(deletion.getRanges(range - 1)));
    }

    /** Stores the step of a deletion that has just become a keyspace's revision. */
    public void noteInKeyspace(BulkDelete deletion, KeyspaceRecordOrBuilder keyspace, Span bounds, long keys) {
        store(
                step(deletion, 1, keys)
                        .setKeyspace(keyspace.getName())
                        .setKeyspaceId(keyspace.getId())
                        .setKeyspaceRevision(keyspace.getRevision()),
                bounds);
        // These steps have no change record of the shard, whose trimming would remove them.
        history.forgetSteps(2, control().hasLatestDeletion() ? control().getHistoryTrimmed() : changes.revision());
    }

    private DeletionStep.Builder step(BulkDelete deletion, int range, long keys) {
        return DeletionStep.newBuilder()
                .setId(deletion.getId())
                .setUser(deletion.getUser())
                .setShard(changes.meta().shard().value())
                .setRevision(changes.revision())
                .setRange(range)
                .setKeys(keys)
                .setShardTimeMillis(changes.now())
                .setWallTimeMillis(changes.wallTimeMillis());
    }

    private void store(DeletionStep.Builder step, Span bounds) {
        changes.setControl(control().toBuilder().setDeletionSteps(control().getDeletionSteps() + 1));
        changes.change(
                HistoryKeys.step(step.getRevision(), step.getRange()),
                null,
                step.setStart(bounds.start()).setEnd(bounds.end()).build().toByteArray());
    }

    /**
     * Notes that a request has tried to delete an absent key, such as a worker that has finished its job or the holder
     * of a lock. An undo then leaves the key deleted.
     *
     * @param wouldDelete whether the request would have deleted this record
     */
    public void noteAbsentDelete(byte[] dataKey, Predicate<byte[]> wouldDelete) {
        if (control().getLatestDeletion().getRevision() <= control().getHistoryFloor()) {
            return;
        }
        OldVersion old = newestVersion(dataKey);
        if (old != null && !old.isDeletedAgain() && wouldDelete.test(old.record())) {
            changes.set(
                    HistoryKeys.version(InternalKey.userKey(dataKey), DataRecord.modRevisionOf(old.record())),
                    new OldVersion(old.replacedAt(), old.replacedBy(), old.record(), true).encode());
        }
    }

    /** OK if the deletion of an absent key at this revision may be undone; see {@code TxnWrite.undoes_revision}. */
    public ErrorCode checkUndo(byte[] dataKey, long revision) {
        if (!control().getHistoryOn() || revision <= control().getHistoryFloor()) {
            return ErrorCode.HISTORY_GONE;
        }
        OldVersion old = newestVersion(dataKey);
        return old != null && old.replacedAt() == revision && !old.isDeletedAgain()
                ? ErrorCode.OK
                : ErrorCode.KEY_EXISTS;
    }

    private @Nullable OldVersion newestVersion(byte[] dataKey) {
        byte[] key = InternalKey.userKey(dataKey);
        List<OldVersion> found = new ArrayList<>(1);
        changes.scan(
                HistoryKeys.version(key, Long.MAX_VALUE),
                HistoryKeys.version(key, 0),
                (version, record) -> !found.add(OldVersion.parse(changes.countRead(record))));
        return found.isEmpty() ? null : found.get(0);
    }
}
