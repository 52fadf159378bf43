package io.ringkv.shard;

import io.ringkv.common.Feature;
import io.ringkv.common.id.ClientId;

/**
 * Chooses the ids of sessions. Pure.
 *
 * <p>Invariant: a client's request is never executed in another client's session, even after the shard was restored
 * from an older copy. At level 1 the id is the revision consumed by opening the session, and a restored shard issues
 * that revision again; the leader therefore checks who sends a request. From level 2 the id also depends on the client.
 */
public final class SessionIds {
    /** No session has this id, so an operation that names it is refused with SESSION_EXPIRED at every level. */
    public static final long NONE = 0;

    /** Set in every client-bound id. No revision gets this high. */
    private static final long CLIENT_BOUND = 1L << 62;

    private SessionIds() {}

    /** Whether the id was derived from its client's id, so that no other client is ever given it. */
    public static boolean isClientBound(long id) {
        return id >= CLIENT_BOUND;
    }

    /**
     * The id of the session that a client opens at this revision. The rule is specified in docs/internals/formats.md.
     */
    public static long next(SessionTable sessions, int level, ClientId client, long revision) {
        if (!Feature.CLIENT_BOUND_SESSIONS.isActive(level)) {
            return revision;
        }
        long hash = mix(mix(client.high()) + client.low()) + revision;
        long id;
        do {
            hash = mix(hash + 1);
            id = CLIENT_BOUND | (hash >>> 2);
        } while (sessions.find(id) != null);
        return id;
    }

    /** The 64-bit finalizer of MurmurHash3. */
    private static long mix(long value) {
        long mixed = (value ^ (value >>> 33)) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ (mixed >>> 33)) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ (mixed >>> 33);
    }
}
