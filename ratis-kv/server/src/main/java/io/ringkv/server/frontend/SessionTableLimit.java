package io.ringkv.server.frontend;

import io.ringkv.auth.rules.UserShare;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.server.frontend.codec.Refusal;
import io.ringkv.shard.SessionTable;
import io.ringkv.shard.TableUsage;
import io.ringkv.store.engine.EngineStats;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Bounds a shard's session table by rejecting, in the frontend, requests that would add to a full table. It never
 * evicts: dropping a session too early could let a write be applied twice. The tables of all replicas of a server draw
 * on one share of its memory budget. Thread-safe.
 */
public final class SessionTableLimit {
    /** What a session takes on the heap beyond the bytes that {@link EngineStats#sessionBytes} counts for it. */
    private static final int UNCOUNTED_BYTES = 256;

    /** The heap of a session with one result. */
    private static final int SESSION_HEAP_BYTES =
            UNCOUNTED_BYTES + SessionTable.SESSION_BYTES + SessionTable.RESULT_BYTES;

    /**
     * A shard may always have this much, so that the others cannot lock its clients out. It is part of a replica's
     * fixed cost.
     */
    private static final int SESSIONS_MIN = 256;

    private static final int BYTES_MIN = 128 << 10;

    private final long shareBytes;
    private volatile long freeBytes;

    /** @param shareBytes the heap for the tables of all replicas of the server */
    public SessionTableLimit(long shareBytes) {
        this.shareBytes = shareBytes;
        this.freeBytes = shareBytes;
    }

    /** Notes what all tables hold now. Until the next call, each may grow by what is free. */
    public void recount(List<EngineStats> replicas) {
        long used = 0;
        for (EngineStats stats : replicas) {
            used += stats.sessionBytes() + (long) stats.sessions() * UNCOUNTED_BYTES;
        }
        freeBytes = Math.max(0, shareBytes - used);
    }

    /**
     * The most sessions of this shard. New sessions leave a quarter of the share to the results of those that are open.
     */
    public long sessionsMax(EngineStats shard) {
        long more = Math.max(0, freeBytes - shareBytes / 4) / SESSION_HEAP_BYTES;
        return Math.max(SESSIONS_MIN, Math.min(Limits.MAX_SESSIONS, shard.sessions() + more));
    }

    /** The limit of this shard's {@link EngineStats#sessionBytes}. */
    public long bytesMax(EngineStats shard) {
        return Math.max(BYTES_MIN, Math.min(Limits.MAX_SESSION_BYTES, shard.sessionBytes() + freeBytes));
    }

    /**
     * Decides about a request that may add to the table while authentication is enabled. A user who has little is
     * admitted even to a full table, because another's requests in flight may have overshot its share.
     */
    public static @Nullable Refusal checkShare(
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
    public static @Nullable Refusal check(EngineStats stats, long sessionsMax, long bytesMax, int retryAfterMillis) {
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
