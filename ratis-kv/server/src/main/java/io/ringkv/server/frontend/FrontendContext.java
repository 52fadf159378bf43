package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;

/**
 * What all parts of a server's door share.
 *
 * @param settings bounds
 * @param clock for budgets
 * @param metrics counters
 * @param records newer shard records for those who ask the wrong replica
 * @param quorum tells of shards that can have no leader
 * @param requestBytes memory for unanswered requests
 * @param resultBytes memory for results that their clients have not taken
 */
public record FrontendContext(
        FrontendSettings settings,
        NanoClock clock,
        FrontendMetrics metrics,
        RedirectHints records,
        QuorumLossDetector quorum,
        ByteBudget requestBytes,
        ByteBudget resultBytes) {

    /** What a request is told when there is no memory for it. */
    Refusal noMemoryForRequests() {
        return Refusal.busy(
                ErrorCode.OVERLOADED,
                "Unanswered requests of all clients take " + requestBytes.used() + " bytes; the limit is "
                        + requestBytes.limit(),
                settings.retryAfterMillis());
    }

    /** What a read is told when there is no memory for its result, and its client is not to wait. */
    public Refusal noMemoryForResults() {
        return Refusal.busy(
                ErrorCode.OVERLOADED,
                "Results that clients have not taken take " + resultBytes.used() + " bytes; the limit is "
                        + resultBytes.limit() + ", and each client has a share of it",
                settings.retryAfterMillis());
    }
}
