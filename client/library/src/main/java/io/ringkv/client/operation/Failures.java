package io.ringkv.client.operation;

import io.ringkv.client.route.ShardRoute;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.shardmap.ShardMap;

/** Builds the exceptions that callers get for failed requests. */
final class Failures {

    private Failures() {}

    static RingKvException of(PendingOperation operation, ErrorCode code, String sentence) {
        return of(operation, code, sentence, operation.lastMessage);
    }

    static RingKvException of(PendingOperation operation, ErrorCode code, String sentence, String reason) {
        return RingKvException.builder(code)
                .sentence(sentence)
                .reason(
                        operation.hasEarlierReason()
                                ? reason + " An earlier attempt got " + operation.unavailableMessage
                                : reason)
                .retryAfterMillis(code.family() == ErrorFamily.OVERLOADED ? operation.lastRetryAfterMillis : 0)
                .detail("attempts", operation.attempts)
                .detail("lastCode", operation.lastCode)
                .build();
    }

    static String timedOut(PendingOperation operation) {
        return "The request did not complete within "
                + operation.request.timeout().toMillis() + " ms and " + attempts(operation);
    }

    static String noMoreRetries(PendingOperation operation, ErrorCode code, ShardRoute route, ShardRouter router) {
        return code == ErrorCode.QUORUM_LOST
                ? quorumLost(route, router)
                : "The client gave up after " + attempts(operation);
    }

    private static String quorumLost(ShardRoute route, ShardRouter router) {
        ShardMap map = router.map();
        String loss = map == null ? "" : map.lossOfMajority(route.record());
        return loss.isEmpty()
                ? "Shard " + route.id() + " cannot elect a leader, according to the servers that respond"
                : loss;
    }

    private static String attempts(PendingOperation operation) {
        return operation.attempts == 1 ? "1 attempt" : operation.attempts + " attempts";
    }
}
