package io.ringkv.server.frontend;

import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.server.engine.EngineStats;
import io.ringkv.server.replica.ReplicaHost;
import io.ringkv.server.shard.TableUsage;
import org.jspecify.annotations.Nullable;

/**
 * Bounds a shard's session table by rejecting, in the frontend, requests that would add to a full table. It never
 * evicts: dropping a session too early could let a write be applied twice.
 */
final class SessionTableLimit {
    private static final int SESSIONS_MIN = 20_000;
    /** An allowance of 512 bytes for each session, in a quarter of the heap. */
    private static final int HEAP_BYTES_PER_SESSION = 2_048;

    private SessionTableLimit() {}

    /** The most sessions of each shard on a server with this heap and this many replicas. */
    static long sessionsMax(long heapBytes, int replicas) {
        return Math.max(
                SESSIONS_MIN,
                Math.min(Limits.MAX_SESSIONS, heapBytes / HEAP_BYTES_PER_SESSION / Math.max(1, replicas)));
    }

    static long sessionsMax(ReplicaHost host) {
        return sessionsMax(Runtime.getRuntime().maxMemory(), host.replicas().size());
    }

    /**
     * Decides about a request that may add to the table while authentication is enabled. A user who has little is admitted
     * even to a full table, because another's requests in flight may have overshot its share.
     */
    static @Nullable Refusal checkShare(
            EngineStats stats, TableUsage usage, int user, long sessionsMax, long bytesMax, int retryAfterMillis) {
        long sessions = usage.sessions().of(user);
        if (UserShare.isUsedUp(sessions, stats.sessions(), sessionsMax)) {
            return Refusal.busy(
                    ErrorCode.TOO_MANY_SESSIONS,
                    UserShare.describe(sessions, sessionsMax, "sessions of the shard"),
                    retryAfterMillis);
        }
        long bytes = usage.sessionBytes(user);
        return UserShare.isUsedUp(bytes, stats.sessionBytes(), bytesMax)
                ? Refusal.busy(
                        ErrorCode.SESSION_TABLE_FULL,
                        UserShare.describe(bytes, bytesMax, "bytes for results"),
                        retryAfterMillis)
                : null;
    }

    /** The same while it is disabled. */
    static @Nullable Refusal check(EngineStats stats, long sessionsMax, long bytesMax, int retryAfterMillis) {
        if (stats.sessions() >= sessionsMax) {
            return Refusal.busy(
                    ErrorCode.TOO_MANY_SESSIONS,
                    "The shard has " + stats.sessions() + " sessions; the limit is " + sessionsMax,
                    retryAfterMillis);
        }
        return checkBytes(stats, bytesMax, retryAfterMillis);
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
