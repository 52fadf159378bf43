package io.ringkv.client.wiring;

import io.ringkv.client.RingKvClient;
import io.ringkv.rpc.OnBehalfOf;

/** What a server or manager may do with its own client. Not API. */
public interface MemberAccess {

    /** Takes a result of {@link RingKvClient#connect}. */
    static MemberAccess of(RingKvClient member) {
        return (MemberAccess) member;
    }

    /**
     * Returns a view that shares the client's connections and sessions, and whose requests have the rights of another
     * caller. Servers refuse them unless the client is a member of the cluster. Closing the view does nothing.
     */
    RingKvClient onBehalfOf(OnBehalfOf caller);

    /** Opens new connections to the servers, which then see the client's present credentials. */
    void reconnect();
}
