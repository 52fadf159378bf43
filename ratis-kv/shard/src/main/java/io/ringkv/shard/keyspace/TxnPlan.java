package io.ringkv.shard.keyspace;

import com.google.protobuf.UnsafeByteOperations;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeySpan;
import io.ringkv.rpc.KeyspaceRecordOrBuilder;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceTxn.Condition;
import io.ringkv.rpc.KeyspaceTxn.Step;
import io.ringkv.shard.DataRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;

/** The branches that a transaction takes in one state, and their steps. Applying and reading both decide with it. */
public final class TxnPlan {
    /** One state of a keyspace. */
    public interface State {
        /** Visits the data keys and records of a span in order, until the visitor returns false. */
        void scan(KeySpan span, BiPredicate<byte[], byte[]> visitor);
    }

    private static final DataRecord ABSENT = new DataRecord(0, 0, 0, new byte[0], 0, 0, 0);

    private final State state;
    private final TxnBudget budget;
    private final List<Boolean> branches = new ArrayList<>();
    private final List<Step> steps = new ArrayList<>();
    private long comparedKeys;

    /** Evaluates the conditions, or throws {@link KeyspaceRefusedException} if they exceed the budget. */
    public TxnPlan(KeyspaceTxn txn, State state, TxnBudget budget) {
        this.state = state;
        this.budget = budget;
        decide(txn);
    }

    public List<Boolean> branches() {
        return branches;
    }

    /** The keys that the comparisons of ranges have visited. */
    public long comparedKeys() {
        return comparedKeys;
    }

    List<Step> steps() {
        return steps;
    }

    /** Refuses a transaction that would read a revision that is compacted or not reached. */
    public void checkReads(KeyspaceRecordOrBuilder keyspace) {
        for (Step step : steps) {
            if (step.hasReadRevision()) {
                checkRevision(step.getReadRevision(), keyspace.getCompacted(), keyspace);
            }
        }
    }

    public static void checkRevision(long revision, long lowest, KeyspaceRecordOrBuilder keyspace) {
        KeyspaceRefusedException.unless(revision <= keyspace.getRevision(), ErrorCode.REVISION_NOT_REACHED);
        KeyspaceRefusedException.unless(revision >= lowest, ErrorCode.HISTORY_GONE);
    }

    private void decide(KeyspaceTxn txn) {
        boolean holds = txn.getConditionsList().stream().allMatch(this::holds);
        branches.add(holds);
        for (Step step : holds ? txn.getThenList() : txn.getOtherwiseList()) {
            if (step.hasNested()) {
                decide(step.getNested());
            } else {
                steps.add(step);
            }
        }
    }

    private boolean holds(Condition condition) {
        boolean[] holds = {condition.getSubject() != Condition.Field.VALUE && holds(condition, ABSENT)};
        budget.addScan(condition.getSpan());
        state.scan(condition.getSpan(), (key, record) -> {
            budget.add(key, record);
            comparedKeys += condition.getSpan().getEnd().isEmpty() ? 0 : 1;
            holds[0] = holds(condition, DataRecord.parse(record));
            return holds[0];
        });
        return holds[0];
    }

    private static boolean holds(Condition condition, DataRecord record) {
        long number = condition.getNumber();
        int order = switch (condition.getSubject()) {
            case VERSION -> Long.compare(record.version(), number);
            case CREATE_REVISION -> Long.compare(record.createRevision(), number);
            case MOD_REVISION -> Long.compare(record.modRevision(), number);
            case LEASE -> Long.compare(KeyspaceMessages.leaseId(record.lease()), number);
            case VALUE ->
                KeyspaceMessages.KEY_ORDER.compare(
                        UnsafeByteOperations.unsafeWrap(record.bytes(), record.valueOffset(), record.valueLength()),
                        condition.getValue());
            case UNRECOGNIZED -> throw new KeyspaceRefusedException(ErrorCode.INVALID_ARGUMENT);
        };
        return switch (condition.getRelation()) {
            case EQUAL -> order == 0;
            case GREATER -> order > 0;
            case LESS -> order < 0;
            case NOT_EQUAL -> order != 0;
            case UNRECOGNIZED -> throw new KeyspaceRefusedException(ErrorCode.INVALID_ARGUMENT);
        };
    }
}
