package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.read.LeaderRevisionClient;
import java.util.Arrays;

/**
 * Tracks one request from its arrival to its reply.
 *
 * <p>A request is answered once. A second reply is dropped, because the client could match it to another request.
 */
public final class Exchange {
    private static final byte[] EMPTY_SCAN = LeaderRevisionClient.EMPTY_SCAN.toByteArray();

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
        if (!asksForRevision()) {
            metrics.answered(type, code.family(), nowNanos - arrivedNanos);
        }
        sink.send(request, answer);
    }

    /** Followers do that all the time; counted as requests, it would make an idle cluster look busy. */
    private boolean asksForRevision() {
        return type == OperationType.OPERATION_TYPE_SCAN
                && request.bodyLength == EMPTY_SCAN.length
                && Arrays.equals(
                        request.frame,
                        request.bodyOffset,
                        request.bodyOffset + request.bodyLength,
                        EMPTY_SCAN,
                        0,
                        EMPTY_SCAN.length);
    }
}
