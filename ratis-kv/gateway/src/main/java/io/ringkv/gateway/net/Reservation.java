package io.ringkv.gateway.net;

import io.ringkv.common.error.RingKvException;

/** The memory of one call. Use it only on the connection's event loop. */
@FunctionalInterface
public interface Reservation {

    /**
     * Lets the call hold this many bytes in total, besides its request, until it ends.
     *
     * @throws RingKvException OVERLOADED if it may not; its reply is then dropped, and it is run again later
     */
    void need(long bytes);

    /**
     * Whether the connection is closed, so that nobody gets the reply. The end of its input is not enough. Any thread
     * may ask.
     */
    default boolean isAbandoned() {
        return false;
    }

    /**
     * Lets the call hold more bytes if they are available. Unlike with {@link #need}, a refusal does not affect the
     * call.
     */
    default boolean tryAdd(long bytes) {
        return true;
    }
}
