package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.server.engine.EngineStats;
import org.jspecify.annotations.Nullable;

/**
 * Bounds a shard's session table by rejecting, in the frontend, requests that would add to a full table. It never
 * evicts: dropping a session too early could let a write be applied twice.
 */
final class SessionTableLimit {
    private SessionTableLimit() {}

    /**
     * Decides about a write.
     *
     * @param opens whether it may open a session
     * @return why it is refused; null when it is not
     */
    static @Nullable Refusal check(EngineStats stats, boolean opens, int retryAfterMillis) {
        if (opens && stats.sessions() >= Limits.MAX_SESSIONS) {
            return Refusal.busy(
                    ErrorCode.TOO_MANY_SESSIONS,
                    "The shard has " + stats.sessions() + " sessions; the limit is " + Limits.MAX_SESSIONS,
                    retryAfterMillis);
        }
        return checkBytes(stats, Limits.MAX_SESSION_BYTES, retryAfterMillis);
    }

    /**
     * Decides about a RESOLVE, which also stores a result if the write never arrived. Clients need it most when the
     * table is full, so it may use twice the limit.
     *
     * @return the rejection, or null if the request is admitted
     */
    static @Nullable Refusal checkResolve(EngineStats stats, int retryAfterMillis) {
        return checkBytes(stats, 2 * Limits.MAX_SESSION_BYTES, retryAfterMillis);
    }

    private static @Nullable Refusal checkBytes(EngineStats stats, long limit, int retryAfterMillis) {
        return stats.sessionBytes() < limit
                ? null
                : Refusal.busy(
                        ErrorCode.SESSION_TABLE_FULL,
                        "The results kept for sessions take " + stats.sessionBytes() + " bytes; the limit is " + limit,
                        retryAfterMillis);
    }
}
