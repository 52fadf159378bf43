package io.ringkv.shard.txn;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.HoldOp;
import io.ringkv.shard.OperationOutcome;
import io.ringkv.shard.write.EntryChanges;
import io.ringkv.shardlog.proto.ControlRecord;

/**
 * Applies HOLD, CUT and RELEASE; see history.proto.
 *
 * <p>Invariant: from a CUT until the end of its hold, the shard has no prepared part and no key changes. A hold is
 * named by the revision that it consumed, so a late copy of HOLD cannot revive one that has ended.
 */
public final class HoldOperations {
    private final EntryChanges changes;

    public HoldOperations(EntryChanges changes) {
        this.changes = changes;
    }

    public OperationOutcome hold(HoldOp operation) {
        if (operation.getName() == 0) {
            if (control().getHold() != 0) {
                return OperationOutcome.of(ErrorCode.LOCKED);
            }
            long name = changes.consumeRevision();
            changes.setControl(control().toBuilder().setHold(name).setHoldSinceMillis(changes.now()));
        } else if (!stands(operation)) {
            return OperationOutcome.of(ErrorCode.HOLD_ENDED);
        }
        return OperationOutcome.ok(control().getHold(), changes.preparedParts());
    }

    public OperationOutcome cut(HoldOp operation) {
        if (!stands(operation)) {
            return OperationOutcome.of(ErrorCode.HOLD_ENDED);
        }
        if (!ShardMapMessages.fromMessage(operation.getRange())
                .equals(changes.meta().range())) {
            return OperationOutcome.of(ErrorCode.RANGE_CHANGED);
        }
        if (changes.preparedParts() > 0) {
            return OperationOutcome.of(ErrorCode.LOCKED);
        }
        if (operation.getFeed() && changes.feedPins().areAllowed()) {
            changes.feedPins().pin(changes.revision());
        } else {
            changes.history().pin(changes.revision());
        }
        changes.setControl(control().toBuilder().setPaused(true));
        return OperationOutcome.ok(changes.revision(), changes.now());
    }

    public OperationOutcome release(HoldOp operation) {
        if (!stands(operation)) {
            return OperationOutcome.of(ErrorCode.HOLD_ENDED);
        }
        end();
        return OperationOutcome.ok(0, 0);
    }

    /** Ends the hold, if there is one. */
    public void end() {
        changes.setControl(
                control().toBuilder().clearHold().clearHoldSinceMillis().clearPaused());
    }

    private boolean stands(HoldOp operation) {
        return operation.getName() != 0 && operation.getName() == control().getHold();
    }

    private ControlRecord control() {
        return changes.state().control();
    }
}
