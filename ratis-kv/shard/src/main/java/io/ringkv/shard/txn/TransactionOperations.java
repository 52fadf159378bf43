package io.ringkv.shard.txn;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.DecideOp;
import io.ringkv.rpc.FinishOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnId;
import io.ringkv.rpc.TxnOp;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.ChangeSet;
import io.ringkv.shard.ClientSession;
import io.ringkv.shard.DataRecord;
import io.ringkv.shard.InternalKey;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.ReadBudget;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.StoredResult;
import io.ringkv.shard.TransactionTable;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shard.write.StagedWrites;
import io.ringkv.shardlog.Protobuf;
import io.ringkv.shardlog.proto.CommitRecord;
import io.ringkv.shardlog.proto.ForgetOp;
import io.ringkv.shardlog.proto.PartRecord;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Applies the operations of two-phase commit; see transaction.proto.
 *
 * <p>Invariant: every part ends as the log of its home decided, once. The home either applies the TXN and keeps a
 * commit record until all listed parts are committed, or stores another result under the transaction's sequence number.
 * While a part exists, its keys do not change, so its writes still apply at COMMIT.
 */
public final class TransactionOperations {
    // The limits here decide the result of a log, so a change needs a new feature level. ApplyLimitsTest pins them.

    /** The limit of a shard's parts, and that of its commit records. */
    public static final int RECORDS_MAX = 10_000;

    static final long BYTES_MAX = 64L << 20;

    /** Each write is compared with all locked spans. */
    static final int SPANS_MAX = 1_024;

    private final EntryChanges changes;
    private final TransactionTable table;

    public TransactionOperations(EntryChanges changes) {
        this.changes = changes;
        this.table = changes.state().transactions();
    }

    /** Applies a TXN that is new to its session. With parts, this is the commit point. */
    public OperationOutcome decide(TxnOp operation, long session, long sequence) {
        boolean hasParts = operation.getPartsCount() > 0;
        TxnId own = TxnId.newBuilder()
                .setHome(changes.meta().shard().value())
                .setSession(session)
                .setSequence(sequence)
                .build();
        // Under another session, the parts may have been aborted without this sequence number being abandoned.
        if (hasParts && !operation.getId().equals(own)) {
            return OperationOutcome.of(ErrorCode.TXN_CONFLICT);
        }
        ErrorCode code = check(operation.getChecksList(), operation.getSpansList(), operation.getWritesList());
        if (code == ErrorCode.NOT_RESPONSIBLE
                ? hasParts
                : code == ErrorCode.LOCKED
                        && (hasParts || operation.getChecksCount() + operation.getSpansCount() > 0)) {
            // Waiting is pointless once something was read, and could deadlock while parts hold locks.
            return conflict(changes.state().control().getPaused());
        }
        if (code != ErrorCode.OK) {
            return OperationOutcome.of(code);
        }
        StagedWrites writes =
                new StagedWrites(changes, operation.getWritesList(), changes.reads()::isTransactionTooLarge);
        OperationOutcome refusal = writes.refusal();
        if (refusal != null) {
            return refusal;
        }
        if (hasParts) {
            if (table.commits().size() >= RECORDS_MAX) {
                return OperationOutcome.of(ErrorCode.TOO_MANY_TRANSACTIONS);
            }
            CommitRecord record = CommitRecord.newBuilder()
                    .setId(own)
                    .addAllParts(operation.getPartsList())
                    .build();
            changes.set(TransactionTable.keyOf(InternalKey.COMMIT, own), record.toByteArray());
        }
        if (!operation.hasDeletion()) {
            RangeDeletion.keepIfLegacyDeletion(changes, operation.getSpansList(), operation.getWritesList());
        }
        return writes.apply(operation.getDeletion());
    }

    /** The result of a TXN is stored, so the number needs its feature level. */
    private OperationOutcome conflict(boolean isHeld) {
        long number = isHeld && Feature.RANGES.isActive(changes.meta().level()) ? TxnMessages.HELD : 0;
        return new OperationOutcome(ErrorCode.TXN_CONFLICT, 0, number, 0, null, 0, false);
    }

    public OperationOutcome prepare(PrepareOp operation) {
        TransactionTable.Part known = table.part(operation.getId());
        if (known != null) {
            return OperationOutcome.ok(known.prepareId(), 0);
        }
        long sequence = operation.getId().getSequence();
        if (operation.getFloor() < 1
                || sequence < operation.getFloor()
                || sequence - operation.getFloor() >= ClientSession.WINDOW) {
            // The home could not abandon such a sequence number.
            return OperationOutcome.of(ErrorCode.SEQUENCE_OUT_OF_WINDOW);
        }
        if (changes.reads().isEntryFull()) {
            return OperationOutcome.of(ErrorCode.OVERLOADED);
        }
        if (changes.state().control().getHold() != 0) {
            return conflict(true);
        }
        ErrorCode code = check(operation.getChecksList(), operation.getSpansList(), operation.getWritesList());
        if (code != ErrorCode.OK) {
            return OperationOutcome.of(
                    code == ErrorCode.LOCK_LOST || code == ErrorCode.TXN_TOO_LARGE ? code : ErrorCode.TXN_CONFLICT);
        }
        OperationOutcome refusal =
                new StagedWrites(changes, operation.getWritesList(), changes.reads()::isTransactionTooLarge).refusal();
        if (refusal != null) {
            return refusal;
        }
        if (table.parts().size() >= RECORDS_MAX
                || table.bytes() >= BYTES_MAX
                || table.spanCount() + operation.getSpansCount() > SPANS_MAX) {
            return OperationOutcome.of(ErrorCode.TOO_MANY_TRANSACTIONS);
        }
        long prepareId = changes.consumeRevision();
        PartRecord part = PartRecord.newBuilder()
                .setOperation(operation)
                .setPrepareId(prepareId)
                .setSinceMillis(changes.now())
                .build();
        changes.change(TransactionTable.keyOf(InternalKey.INTENT, operation.getId()), null, part.toByteArray());
        return OperationOutcome.ok(prepareId, 0);
    }

    /** Checks range, then locks, then conditions. */
    private ErrorCode check(List<TxnCheck> checks, List<SpanCheck> spans, List<TxnWrite> writes) {
        changes.reads().beginTransaction();
        boolean isLocked = false;
        ErrorCode condition = ErrorCode.OK;
        for (TxnWrite write : writes) {
            byte[] key = InternalKey.data(TxnMessages.keyOf(write.getItem()));
            if (!changes.owns(key)) {
                return ErrorCode.NOT_RESPONSIBLE;
            }
            isLocked |= changes.isLocked(key);
        }
        for (TxnCheck check : checks) {
            byte[] key = InternalKey.data(check.getKey());
            if (!changes.owns(key)) {
                return ErrorCode.NOT_RESPONSIBLE;
            }
            isLocked |= table.isWriteLocked(key);
            if (condition == ErrorCode.OK) {
                byte[] record = changes.reads().count(changes.record(key));
                condition =
                        changes.reads().isTransactionTooLarge() ? ErrorCode.TXN_TOO_LARGE : conditionOf(check, record);
            }
        }
        for (SpanCheck check : spans) {
            Span span = Span.of(check.getSpan());
            TokenRange tokens = ShardMapMessages.fromMessage(check.getSpan().getTokens());
            ErrorCode owner = changes.checkOwner(tokens, ErrorCode.TXN_CONFLICT);
            if (owner == ErrorCode.NOT_RESPONSIBLE) {
                return owner;
            }
            isLocked |= table.isWriteLocked(span);
            if (condition == ErrorCode.OK && !isLocked) {
                condition = owner == ErrorCode.OK ? checkCount(span, tokens, check.getKeys()) : owner;
            }
        }
        if (!spans.isEmpty()) {
            changes.reads().beginRangeWrites();
        }
        return isLocked ? ErrorCode.LOCKED : condition;
    }

    /** Skips the keys that the parent of a split still stores for its child. */
    private ErrorCode checkCount(Span span, TokenRange tokens, int expected) {
        ReadBudget reads = changes.reads();
        int[] found = {0};
        reads.countScan();
        changes.scan(span, (key, record) -> {
            reads.countScanned(key, record);
            found[0] += tokens.contains(InternalKey.tokenOf(key)) ? 1 : 0;
            return found[0] <= expected && !reads.isTransactionTooLarge();
        });
        if (reads.isTransactionTooLarge()) {
            return ErrorCode.TXN_TOO_LARGE;
        }
        return found[0] == expected ? ErrorCode.OK : ErrorCode.TXN_CONFLICT;
    }

    private static ErrorCode conditionOf(TxnCheck check, byte @Nullable [] record) {
        return switch (check.getConditionCase()) {
            case MOD_REVISION ->
                DataRecord.modRevisionOf(record) == check.getModRevision() ? ErrorCode.OK : ErrorCode.TXN_CONFLICT;
            case CREATE_REVISION ->
                record != null && DataRecord.parse(record).createRevision() == check.getCreateRevision()
                        ? ErrorCode.OK
                        : ErrorCode.LOCK_LOST;
            case CONDITION_NOT_SET -> ErrorCode.OK;
        };
    }

    /**
     * Commits or aborts parts. A late copy of PREPARE makes a part with another prepare id, which is never committed.
     */
    public OperationOutcome finish(FinishOp operation, boolean commit) {
        long finished = 0;
        for (FinishOp.Part named : operation.getPartsList()) {
            TransactionTable.Part part = table.part(named.getId());
            if (part != null && (part.prepareId() == named.getPrepareId() || (!commit && named.getPrepareId() == 0))) {
                byte[] key = TransactionTable.keyOf(InternalKey.INTENT, named.getId());
                byte[] record = Objects.requireNonNull(changes.record(key));
                if (commit) {
                    PrepareOp prepared =
                            Protobuf.stored(PartRecord.parser(), record).getOperation();
                    if (!prepared.hasDeletion()) {
                        RangeDeletion.keepIfLegacyDeletion(changes, prepared.getSpansList(), prepared.getWritesList());
                    }
                    new StagedWrites(changes, prepared.getWritesList()).apply(prepared.getDeletion());
                }
                changes.change(key, record, ChangeSet.tombstone());
                finished++;
            }
        }
        return OperationOutcome.ok(changes.revision(), finished);
    }

    /** Answers whether a part is committed. If it is not, no late TXN can commit it afterwards. */
    public OperationOutcome resolve(DecideOp operation) {
        TxnId id = operation.getId();
        // A negative floor would overflow the next check, and a result outside the window spoils every snapshot.
        long floor = Math.max(1, operation.getFloor());
        if (id.getHome() != changes.meta().shard().value() || id.getSequence() - floor >= ClientSession.WINDOW) {
            return OperationOutcome.of(ErrorCode.INVALID_ARGUMENT);
        }
        CommitRecord commit = table.commit(id);
        if (commit != null && commit.getPartsList().contains(operation.getPart())) {
            return OperationOutcome.ok(0, 1);
        }
        SessionTable sessions = changes.state().sessions();
        ClientSession session = sessions.find(id.getSession());
        if (session != null) {
            session = sessions.use(session, floor, changes.now());
            if (id.getSequence() >= session.floor() && session.result(id.getSequence()) == null) {
                sessions.store(session, new StoredResult(id.getSequence(), ErrorCode.ABANDONED, 0, 0, 0));
            }
        }
        return OperationOutcome.ok(0, 0);
    }

    public OperationOutcome forget(ForgetOp operation) {
        operation.getIdsList().forEach(id -> changes.remove(TransactionTable.keyOf(InternalKey.COMMIT, id)));
        return OperationOutcome.ok(0, 0);
    }
}
