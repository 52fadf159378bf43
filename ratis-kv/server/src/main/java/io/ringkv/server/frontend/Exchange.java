package io.ringkv.server.frontend;

import io.ringkv.auth.Caller;
import io.ringkv.auth.rules.Rights;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.frontend.access.RequestAccess;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.frontend.read.LeaderRevisionClient;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one request from its arrival to its reply.
 *
 * <p>A request is answered once. A second reply is dropped, because the client could match it to another request.
 */
public final class Exchange {
    private static final byte[] EMPTY_SCAN = LeaderRevisionClient.EMPTY_SCAN.toByteArray();
    private static final long CHECK_AGAIN_NANOS = 1_000_000_000;

    private final RequestHeader request;
    private final OperationType type;
    private final ReplySink sink;
    private final FrontendMetrics metrics;
    private final long arrivedNanos;
    private boolean answered;
    private @Nullable OperationBody read;
    private Rights rights = Rights.UNCHECKED;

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

    /** A read may wait for a revision or for a slow client, and must not outlive its right. */
    void readAllowed(OperationBody body, Rights allowing) {
        read = body;
        rights = allowing;
    }

    /** The rights with which a read was admitted. */
    public Rights rights() {
        return rights;
    }

    private EncodedReply ifStillAllowed(EncodedReply answer, OperationBody body) {
        try {
            Caller caller = sink.caller();
            RequestAccess.check(caller, RequestAccess.signIn(caller, type, request), type, request, body);
            return answer;
        } catch (RingKvException e) {
            return EncodedReply.of(Refusal.of(e));
        }
    }

    /** Hands the answer to the sink, which is still to be flushed. */
    public void answer(EncodedReply result, long nowNanos) {
        synchronized (this) {
            if (answered) {
                return;
            }
            answered = true;
        }
        OperationBody body = read;
        EncodedReply answer =
                body != null && nowNanos - arrivedNanos > CHECK_AGAIN_NANOS ? ifStillAllowed(result, body) : result;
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
