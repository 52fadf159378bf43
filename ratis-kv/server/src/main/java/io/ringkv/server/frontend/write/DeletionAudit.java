package io.ringkv.server.frontend.write;

import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.DeletionIds;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BulkDelete;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.OnBehalfOf;
import io.ringkv.rpc.TxnOp;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.shard.OperationOutcome;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Reports bulk deletions to the audit log. The shard that commits a transaction reports all of it. */
final class DeletionAudit {
    private DeletionAudit() {}

    /** @param outcome null if the leader does not know whether the write was applied */
    static void record(Exchange exchange, @Nullable MessageBody body, @Nullable OperationOutcome outcome) {
        Caller caller = exchange.sink().caller();
        if (body == null || caller == null || (outcome != null && outcome.code() != ErrorCode.OK)) {
            return;
        }
        BulkDelete deletion = body.deletion();
        if (deletion == null) {
            return;
        }
        OnBehalfOf sender = exchange.request().onBehalfOf;
        if (body.message() instanceof DeleteRangeOp) {
            caller.auditDeletionStep(
                    sender,
                    deletion.getId(),
                    Span.of(deletion.getRanges(0)),
                    outcome == null ? OptionalLong.empty() : OptionalLong.of(outcome.number()),
                    outcome == null ? "" : exchange.request().shard + "@" + outcome.revision());
        } else if (body.message() instanceof TxnOp) {
            for (BulkDelete.Range range : deletion.getRangesList()) {
                caller.auditDeletion(
                        sender,
                        Span.of(range),
                        OptionalLong.of(range.getKeys()),
                        "with id " + DeletionIds.format(deletion.getId()),
                        resultOf(outcome));
            }
        }
    }

    private static String resultOf(@Nullable OperationOutcome outcome) {
        if (outcome == null) {
            return ErrorCode.OUTCOME_UNKNOWN.name();
        }
        return outcome.duplicate() ? "REPEATED" : "OK";
    }
}
