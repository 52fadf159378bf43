package io.ringkv.shard.write;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.KeyHash;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shardlog.MalformedBytesException;
import io.ringkv.shardlog.OperationCursor;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Executes a write that has passed the session checks: either on one key, or an atomic batch on several. A batch is one
 * mutation with one revision. Reusable; not thread-safe.
 */
public final class WriteExecutor {

    /**
     * Maximum total size of the current records that one entry's outcomes return for failed conditions. They are all in
     * memory at once, on every replica, and each may be as large as a value. Beyond this limit only the revision is
     * returned.
     */
    public static final long PRESENT_BYTES_MAX = 4 << 20;

    private final EntryChanges changes;
    private final KeyCommand command = new KeyCommand();
    private final KeyEvaluator evaluator = new KeyEvaluator();
    private final BatchItems items = new BatchItems();

    private long presentBytesLeft;

    /** Internal key of the current command. */
    private byte[] key = new byte[0];

    public WriteExecutor(EntryChanges changes) {
        this.changes = changes;
    }

    public void beginEntry() {
        presentBytesLeft = PRESENT_BYTES_MAX;
    }

    public OperationOutcome execute(OperationCursor operation, long session, TokenRange range) {
        return operation.type() == Opcode.BATCH
                ? executeBatch(operation, session, range)
                : executeSingle(operation, session, range);
    }

    private OperationOutcome executeSingle(OperationCursor operation, long session, TokenRange range) {
        ErrorCode refusal =
                admit(operation.type(), operation.array(), operation.bodyOffset(), operation.bodyLength(), range);
        if (refusal != ErrorCode.OK) {
            return new OperationOutcome(refusal, 0, 0, 0, null, session, false);
        }
        byte[] before = changes.reads().count(changes.record(key));
        if (before == null && command.deletes()) {
            changes.deletions().noteAbsentDelete(key, this::wouldDelete);
        }
        evaluator.evaluate(command, before, changes.revision() + 1);
        if (evaluator.code() != ErrorCode.OK) {
            byte[] current = evaluator.current(command, presentBytesLeft);
            presentBytesLeft -= current == null ? 0 : current.length;
            return new OperationOutcome(evaluator.code(), evaluator.presentRevision(), 0, 0, current, session, false);
        }
        long revision = 0;
        byte[] after = evaluator.after();
        if (after != null) {
            revision = changes.consumeRevision();
            changes.changeKey(key, before, after, false);
        }
        return new OperationOutcome(ErrorCode.OK, revision, evaluator.number(), 0, null, session, false);
    }

    private boolean wouldDelete(byte[] record) {
        evaluator.evaluate(command, record, changes.revision() + 1);
        return evaluator.after() != null;
    }

    private OperationOutcome executeBatch(OperationCursor operation, long session, TokenRange range) {
        OperationOutcome refusal = admitAll(operation, session, range);
        if (refusal != null) {
            return refusal;
        }
        // Stage only the batch's own data. The old records may be much larger in total, so they are read again.
        TreeMap<byte[], byte[]> staged = new TreeMap<>(Arrays::compareUnsigned);
        List<byte[]> absentDeletes = new ArrayList<>();
        long changed = 0;
        items.reset(operation);
        while (items.next()) {
            readCommand(items.type(), operation.array(), items.offset(), items.length());
            byte[] earlier = staged.get(key);
            evaluator.evaluate(
                    command,
                    earlier == null ? changes.reads().count(changes.record(key)) : live(earlier),
                    changes.revision() + 1);
            if (evaluator.code() != ErrorCode.OK) {
                long committed = DataRecord.modRevisionOf(changes.record(key));
                return new OperationOutcome(evaluator.code(), committed, 0, items.index(), null, session, false);
            }
            byte[] after = evaluator.after();
            if (after != null) {
                changed++;
                staged.put(key, after);
            } else if (earlier == null && command.type() == Opcode.DELETE) {
                absentDeletes.add(key);
            }
        }
        absentDeletes.forEach(absent -> changes.deletions().noteAbsentDelete(absent, record -> true));
        long revision = 0;
        if (changed > 0) {
            revision = changes.consumeRevision();
        }
        for (Map.Entry<byte[], byte[]> change : staged.entrySet()) {
            changes.changeKey(change.getKey(), changes.record(change.getKey()), change.getValue(), false);
        }
        return new OperationOutcome(ErrorCode.OK, revision, changed, 0, null, session, false);
    }

    /**
     * Checks all items before executing any, so that a misrouted batch is reported as such and not as a failed
     * condition.
     */
    private @Nullable OperationOutcome admitAll(OperationCursor operation, long session, TokenRange range) {
        items.reset(operation);
        ErrorCode refusal = ErrorCode.OK;
        try {
            while (refusal == ErrorCode.OK && items.next()) {
                refusal = admit(items.type(), operation.array(), items.offset(), items.length(), range);
            }
        } catch (MalformedBytesException e) {
            refusal = ErrorCode.INVALID_ARGUMENT;
        }
        if (refusal == ErrorCode.OK) {
            return items.index() >= 0
                    ? null
                    : new OperationOutcome(ErrorCode.BATCH_EMPTY, 0, 0, 0, null, session, false);
        }
        return new OperationOutcome(refusal, 0, 0, Math.max(0, items.index()), null, session, false);
    }

    /** Reads the command and says OK, or why it is not to be executed here. */
    private ErrorCode admit(Opcode type, byte[] bytes, int offset, int length, TokenRange range) {
        try {
            readCommand(type, bytes, offset, length);
        } catch (MalformedBytesException e) {
            return ErrorCode.INVALID_ARGUMENT;
        }
        if (!range.contains(KeyHash.token(command.array(), command.keyOffset(), command.keyLength()))) {
            return ErrorCode.NOT_RESPONSIBLE;
        }
        if (changes.isLocked(key)) {
            return ErrorCode.LOCKED;
        }
        return ErrorCode.OK;
    }

    private void readCommand(Opcode type, byte[] bytes, int offset, int length) {
        command.read(type, bytes, offset, length);
        key = InternalKey.data(command.array(), command.keyOffset(), command.keyLength());
    }

    private static byte @Nullable [] live(byte[] after) {
        return ChangeSet.isTombstone(after) ? null : after;
    }
}
