package io.ringkv.client;

/** The consistency level of a read. */
public enum Consistency {
    /** Returns the latest committed state, as if all operations ran one at a time. Served by the leader. */
    LINEARIZABLE,
    /**
     * Returns a state that includes everything this client has written or read, and everything covered by a
     * {@link SessionToken} that it has joined. Served by any replica, which first waits until it has caught up.
     */
    SESSION,
    /** Returns the local state of any replica. The result includes an upper bound on its staleness, if one is known. */
    STALE
}
