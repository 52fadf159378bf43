package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.id.ServerId;
import io.ringkv.server.batch.PendingWrite;
import io.ringkv.server.batch.ReplyTarget;
import io.ringkv.server.batch.WriteOperation;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.shard.OperationOutcome;
import org.jspecify.annotations.Nullable;

/** An admitted client write, which the batcher will answer. */
final class WriteRequest extends PendingWrite {
    private final Exchange exchange;
    private final FrontendContext context;
    private final OperationBody body;
    private final LockedWriters lockedWriters;

    WriteRequest(
            Exchange exchange,
            WriteOperation operation,
            FrontendContext context,
            OperationBody body,
            LockedWriters lockedWriters) {
        super(operation, exchange.deadlineNanos());
        this.exchange = exchange;
        this.context = context;
        this.body = body;
        this.lockedWriters = lockedWriters;
    }

    @Override
    protected Object client() {
        return exchange.sink().client();
    }

    @Override
    protected ReplyTarget replyTarget() {
        return exchange.sink();
    }

    @Override
    protected void complete(OperationOutcome outcome, long revision) {
        if (outcome.code() == ErrorCode.LOCKED) {
            lockedWriters.noteLocked(body, context.clock().nanos());
        }
        EncodedReply answer = EncodedReply.of(outcome);
        if (outcome.code() != ErrorCode.OK || outcome.revision() == 0) {
            answer.withRevisionSeen(revision);
        }
        if (!exchange.sink().hasRoom()) {
            // The client is not reading. The record of a failed condition may be large, and duplicates omit it too.
            answer.dropOptionalBody();
        }
        exchange.answer(answer, context.clock().nanos());
    }

    @Override
    protected void refuse(ErrorCode code, boolean notAppended, @Nullable ServerId leader, String sentence) {
        Refusal refusal = code.family() == ErrorFamily.OVERLOADED
                ? Refusal.busy(code, sentence, context.settings().retryAfterMillis())
                : Refusal.of(code, sentence).withLeader(leader);
        Refusal complete = notAppended ? refusal : refusal.inDoubt();
        exchange.answer(
                EncodedReply.of(context.records().withRecordIfNewer(complete, exchange.request())),
                context.clock().nanos());
    }
}
