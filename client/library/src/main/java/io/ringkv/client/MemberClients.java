package io.ringkv.client;

import io.ringkv.client.wiring.MemberAccess;
import io.ringkv.rpc.OnBehalfOf;

/**
 * For the client inside a server or manager. Both methods take a result of {@link RingKvClient#connect}.
 *
 * @deprecated Applications cannot use it, because servers accept its requests only from members of the cluster.
 */
@Deprecated(since = "0.3")
public final class MemberClients {

    private MemberClients() {}

    /**
     * A view that shares the client's connections and sessions, and whose requests have the rights of another caller.
     * Servers refuse them unless the client is a member of the cluster. Closing the view does nothing.
     */
    public static RingKvClient onBehalfOf(RingKvClient member, OnBehalfOf caller) {
        return MemberAccess.of(member).onBehalfOf(caller);
    }

    /** Opens new connections to the servers, which then see the client's present credentials. */
    public static void reconnect(RingKvClient member) {
        MemberAccess.of(member).reconnect();
    }
}
