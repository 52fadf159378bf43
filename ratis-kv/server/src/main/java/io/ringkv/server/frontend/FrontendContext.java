package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.time.NanoClock;
import io.ringkv.memory.FairPool;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.server.lock.KeyLockQueues;
import io.ringkv.store.disk.DiskWatch;

/**
 * The state shared by all parts of a server's frontend.
 *
 * @param settings limits
 * @param clock for deadlines
 * @param metrics counters
 * @param records adds newer shard records to the rejections of misrouted requests
 * @param quorum detects shards that cannot elect a leader
 * @param requestBytes memory for unanswered requests
 * @param resultBytes memory for results that clients have not read
 * @param locks where requests wait for their keys
 * @param sessions limits the session tables
 * @param disk the space for writes and for history
 */
public record FrontendContext(
        FrontendSettings settings,
        NanoClock clock,
        FrontendMetrics metrics,
        RedirectHints records,
        QuorumLossDetector quorum,
        FairPool requestBytes,
        FairPool resultBytes,
        KeyLockQueues locks,
        SessionTableLimit sessions,
        DiskWatch disk) {

    /** The rejection of a request for which there is no memory. */
    public Refusal noMemoryForRequests() {
        return Refusal.busy(
                ErrorCode.OVERLOADED,
                "Unanswered requests of all clients take " + requestBytes.used() + " bytes; the limit is "
                        + requestBytes.limit() + ", and each user has a share of it",
                settings.retryAfterMillis());
    }

    /** The rejection of a read whose result does not fit in memory and whose client cannot wait. */
    public Refusal noMemoryForResults() {
        return Refusal.busy(
                ErrorCode.OVERLOADED,
                "Results that clients have not read yet take " + resultBytes.used() + " bytes; the limit is "
                        + resultBytes.limit() + ", and each client has a share of it",
                settings.retryAfterMillis());
    }
}
