package io.ringkv.server.frontend.write;

import io.ringkv.common.limit.Limits;
import io.ringkv.server.frontend.Exchange;
import io.ringkv.server.frontend.FrontendContext;
import io.ringkv.server.frontend.ReplySink;
import io.ringkv.server.frontend.codec.EncodedReply;
import io.ringkv.server.frontend.codec.OperationBody;
import io.ringkv.server.frontend.codec.RequestHeader;
import io.ringkv.server.lock.Claims;
import io.ringkv.server.lock.LockSet;
import io.ringkv.server.replica.ShardReplica;
import io.ringkv.shard.OperationOutcome;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Serves CLAIM. */
public final class ClaimRequest {
    private ClaimRequest() {}

    /** Answers when the claim is granted or has lost its place, and at once if the request only releases it. */
    public static void start(Exchange exchange, ShardReplica replica, OperationBody body, FrontendContext context) {
        Claims claims = context.locks().claimsOf(replica);
        LockSet keys = RequestKeys.of(body, true, exchange.user());
        RequestHeader request = exchange.request();
        ReplySink sink = exchange.sink();
        Consumer<Boolean> answer = granted -> {
            exchange.answer(
                    granted ? EncodedReply.of(OperationOutcome.ok(0, 0)) : EncodedReply.of(WriteRequest.STILL_LOCKED),
                    context.clock().nanos());
            sink.flush();
        };
        if (keys.size() == 0) {
            claims.release(exchange.claim());
            answer.accept(true);
        } else {
            claims.add(
                            exchange.claim(),
                            keys,
                            request.heldBytes(),
                            exchange.deadlineNanos(),
                            TimeUnit.MILLISECONDS.toNanos(Math.min(request.holdMillis, Limits.MAX_CLAIM_MILLIS)),
                            () -> sink.isAlive() && replica.serving())
                    .onTurn(answer);
        }
    }
}
