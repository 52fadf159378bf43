package io.ringkv.server.frontend.write;

import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.shard.OperationOutcome;
import io.ringkv.server.shard.txn.RangeDeletion;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Recognises the writes that delete a whole range, and reports them to the audit log. */
final class DeletionAudit {
    private DeletionAudit() {}

    /** @param outcome null if the leader does not know whether the write was applied */
    static void record(Exchange exchange, @Nullable MessageBody body, @Nullable OperationOutcome outcome) {
        if (body == null || (outcome != null && outcome.code() != ErrorCode.OK)) {
            return;
        }
        if (body.message() instanceof DeleteRangeOp delete) {
            record(
                    exchange,
                    Span.of(delete.getSpan()),
                    outcome == null ? OptionalLong.empty() : OptionalLong.of(outcome.number()),
                    outcome);
        }
        for (SpanCheck scan : body.spans()) {
            record(
                    exchange,
                    Span.of(scan.getSpan()),
                    OptionalLong.of(RangeDeletion.deletedKeys(scan, body.writes())),
                    outcome);
        }
    }

    private static void record(Exchange exchange, Span range, OptionalLong keys, @Nullable OperationOutcome outcome) {
        Caller caller = exchange.sink().caller();
        if (caller != null) {
            String result = outcome == null
                    ? ErrorCode.OUTCOME_UNKNOWN.name()
                    : exchange.type() == OperationType.OPERATION_TYPE_PREPARE
                            ? "PREPARED"
                            : outcome.duplicate() ? "REPEATED" : "OK";
            String place =
                    "shard " + exchange.request().shard + (outcome == null ? "" : " at revision " + outcome.revision());
            caller.auditDeletion(exchange.request().onBehalfOf, range, keys, place, result);
        }
    }
}
