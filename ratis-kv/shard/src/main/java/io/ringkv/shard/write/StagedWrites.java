package io.ringkv.shard.write;

import static com.google.common.base.Preconditions.checkState;

import com.google.protobuf.MessageLite;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.ExpiryTime;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shardlog.MalformedBytesException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The writes of a transaction on one shard. Staging evaluates them and changes nothing; applying cannot fail. */
public final class StagedWrites {
    private final EntryChanges changes;
    private final Map<byte[], byte[]> staged = new TreeMap<>(Arrays::compareUnsigned);
    private final Map<byte[], Integer> deletionRanges = new TreeMap<>(Arrays::compareUnsigned);
    private final List<byte[]> absentDeletes = new ArrayList<>();
    private @Nullable OperationOutcome refusal;
    private long number;

    /**
     * Evaluates the writes in order, for the next revision.
     *
     * @throws MalformedBytesException if one is incomplete
     */
    public StagedWrites(EntryChanges changes, List<TxnWrite> writes) {
        this(changes, writes, () -> false);
    }

    /** The same for a transaction that can still be refused, when it has read too much. */
    public StagedWrites(EntryChanges changes, List<TxnWrite> writes, BooleanSupplier isTooLarge) {
        this.changes = changes;
        KeyCommand command = new KeyCommand();
        KeyEvaluator evaluator = new KeyEvaluator();
        for (int index = 0; index < writes.size() && refusal == null; index++) {
            TxnWrite write = writes.get(index);
            read(write.getItem(), command);
            byte[] key = InternalKey.data(command.array(), command.keyOffset(), command.keyLength());
            byte[] earlier = staged.get(key);
            byte[] before = earlier == null
                    ? changes.reads().count(changes.record(key))
                    : ChangeSet.isTombstone(earlier) ? null : earlier;
            evaluator.evaluate(command, before, changes.revision() + 1);
            byte[] after = evaluator.after();
            number = evaluator.number();
            ErrorCode code = evaluator.code() == ErrorCode.OK && write.getUndoesRevision() != 0
                    ? changes.deletions().checkUndo(key, write.getUndoesRevision())
                    : evaluator.code();
            if (isTooLarge.getAsBoolean()) {
                refusal = OperationOutcome.of(ErrorCode.TXN_TOO_LARGE);
            } else if (code != ErrorCode.OK) {
                refusal = new OperationOutcome(
                        code, DataRecord.modRevisionOf(changes.record(key)), 0, index, null, 0, false);
            } else if (after != null) {
                staged.put(key, ChangeSet.isTombstone(after) ? after : withExpiry(before, after, write));
                if (write.getDeletionRange() != 0) {
                    deletionRanges.put(key, write.getDeletionRange());
                }
            } else if (earlier == null && write.getItem().hasDelete()) {
                absentDeletes.add(key);
            }
        }
    }

    private static void read(BatchItem item, KeyCommand command) {
        MessageLite operation = switch (item.getOperationCase()) {
            case PUT -> item.getPut();
            case DELETE -> item.getDelete();
            case COMPARE_AND_SET -> item.getCompareAndSet();
            case INCREMENT -> item.getIncrement();
            case OPERATION_NOT_SET -> throw new MalformedBytesException("a write holds no operation");
        };
        byte[] body = operation.toByteArray();
        // The fields of an item have the numbers of the operation types.
        command.read(Objects.requireNonNull(Opcode.inLog(item.getOperationCase().getNumber())), body, 0, body.length);
    }

    private byte[] withExpiry(byte @Nullable [] before, byte[] record, TxnWrite write) {
        if (write.getKeepExpiry() && before != null) {
            DataRecord set = DataRecord.parse(record);
            return DataRecord.parse(before)
                    .encodeChanged(
                            set.modRevision(),
                            set.version(),
                            Arrays.copyOfRange(record, set.valueOffset(), record.length));
        }
        boolean hasDeadlines = Feature.DEADLINES.isActive(changes.meta().level());
        if (write.getTtlMillis() > 0
                && write.getTtlMillis() <= (hasDeadlines ? Limits.MAX_TTL_MILLIS : Limits.LEVEL_2_MAX_TTL_MILLIS)) {
            long now = changes.state().control().getWallClockTtls()
                    ? ExpiryTime.ofWallClock(changes.wallTimeMillis())
                    : changes.now();
            return DataRecord.parse(record).encodeExpiring(now + write.getTtlMillis());
        }
        if (hasDeadlines && write.hasDeadlineMillis()) {
            // The leader does not search the past for new deadlines.
            return DataRecord.parse(record)
                    .encodeExpiring(
                            ExpiryTime.ofWallClock(Math.max(write.getDeadlineMillis(), changes.wallTimeMillis())));
        }
        if (write.getLease().size() == Limits.LEASE_ID_BYTES) {
            return isLock(before, write)
                    ? DataRecord.parse(record).encodeLock(write.getLease())
                    : DataRecord.parse(record).encodeLeased(write.getLease());
        }
        if (write.hasTtlMillis() || write.hasLease()) {
            throw new MalformedBytesException("a write has an invalid TTL or lease");
        }
        return record;
    }

    /** Whether a write with a lease takes a lock, or changes the value of one that this lease holds. */
    private boolean isLock(byte @Nullable [] before, TxnWrite write) {
        if (before != null) {
            DataRecord held = DataRecord.parse(before);
            return held.isLock() && held.lease().equals(write.getLease());
        }
        return Feature.DELETION_RECORDS.isActive(changes.meta().level())
                && write.getUndoesRevision() == 0
                && write.getItem().getCompareAndSet().getExpectedAbsent();
    }

    /** The outcome if a write's condition does not hold; otherwise null. */
    public @Nullable OperationOutcome refusal() {
        return refusal;
    }

    /** Applies the writes under one revision. Nothing may have consumed a revision since they were staged. */
    public OperationOutcome apply(BulkDelete deletion) {
        checkState(refusal == null, "Writes whose condition does not hold cannot be applied.");
        absentDeletes.forEach(key -> changes.deletions().noteAbsentDelete(key, record -> true));
        if (!deletionRanges.isEmpty()) {
            changes.deletions().begin(deletion);
        }
        long revision = staged.isEmpty() ? 0 : changes.consumeRevision();
        Map<Integer, List<Map.Entry<byte[], byte[]>>> steps = new TreeMap<>();
        staged.forEach((key, after) -> {
            byte[] before = changes.record(key);
            Integer range = deletionRanges.get(key);
            if (range != null && before != null && ChangeSet.isTombstone(after)) {
                steps.computeIfAbsent(range, first -> new ArrayList<>()).add(Map.entry(key, before));
            } else {
                changes.changeKey(key, before, after, false);
            }
        });
        steps.forEach((range, records) -> changes.deleteInBulk(deletion, range, records));
        return OperationOutcome.ok(revision, number);
    }
}
