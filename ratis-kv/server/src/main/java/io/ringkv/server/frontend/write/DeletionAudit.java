package io.ringkv.server.frontend.write;

import com.google.protobuf.ByteString;
import io.ringkv.auth.Caller;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.wire.Span;
import io.ringkv.common.wire.TxnMessages;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.codec.MessageBody;
import io.ringkv.server.shard.OperationOutcome;
import java.util.List;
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
            record(exchange, Span.of(scan.getSpan()), OptionalLong.of(deletedKeys(scan, body.writes())), outcome);
        }
    }

    /** How many keys a transaction deletes in a scanned range; 0 if it writes fewer keys than the range has, or takes one from a queue. */
    static int deletedKeys(SpanCheck scan, List<TxnWrite> writes) {
        Span span = Span.of(scan.getSpan());
        List<BatchItem> inside = writes.stream()
                .map(TxnWrite::getItem)
                .filter(item -> span.contains(TxnMessages.keyOf(item)))
                .toList();
        long deleted = inside.stream()
                .filter(item -> item.hasDelete()
                        && (scan.getKeys() > 1 || !endsAt(span, item.getDelete().getKey())))
                .count();
        return inside.size() < scan.getKeys() ? 0 : (int) Math.min(deleted, scan.getKeys());
    }

    /** Whether the limit of a scan has cut its range short at this key. */
    private static boolean endsAt(Span span, ByteString key) {
        return span.equals(span.through(key, false)) || (span.start().equals(key) && !span.equals(Span.ofPrefix(key)));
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
