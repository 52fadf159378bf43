package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.RequestHeader;

/**
 * Tracks one request from its arrival to its reply.
 *
 * <p>A request is answered once. A second reply is dropped, because the client could match it to another request.
 */
public final class Exchange {
    private final RequestHeader request;
    private final OperationType type;
    private final ReplySink sink;
    private final FrontendMetrics metrics;
    private final long arrivedNanos;
    private boolean answered;

    Exchange(RequestHeader request, OperationType type, ReplySink sink, FrontendMetrics metrics, long arrivedNanos) {
        this.request = request;
        this.type = type;
        this.sink = sink;
        this.metrics = metrics;
        this.arrivedNanos = arrivedNanos;
    }

    public RequestHeader request() {
        return request;
    }

    public ReplySink sink() {
        return sink;
    }

    public OperationType type() {
        return type;
    }

    /** Reading of the frontend's clock after which the client no longer waits for the reply. */
    public long deadlineNanos() {
        return arrivedNanos + request.budgetMillisOrDefault() * 1_000_000;
    }

    /** Hands the answer to the sink, which is still to be flushed. */
    public void answer(EncodedReply answer, long nowNanos) {
        synchronized (this) {
            if (answered) {
                return;
            }
            answered = true;
        }
        ErrorCode code = answer.code();
        metrics.answered(type, code.family(), nowNanos - arrivedNanos);
        sink.send(request, answer);
    }
}
