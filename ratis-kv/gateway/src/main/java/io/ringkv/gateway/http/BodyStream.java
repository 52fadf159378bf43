package io.ringkv.gateway.http;

import io.ringkv.gateway.net.Reservation;
import java.util.concurrent.CompletableFuture;

/**
 * The body of a response that is sent piece by piece, as fast as the client takes it. Used on the connection's event
 * loop.
 */
public interface BodyStream {
    /**
     * Returns the next piece, which may be empty, within about a second. It is asked for again if the memory refuses.
     */
    CompletableFuture<byte[]> next(Reservation memory);

    /** Whether the last piece has been returned. */
    boolean hasEnded();

    /** What it holds for later pieces. */
    long heldBytes();

    /** Called once, when the connection is closed. */
    void close();
}
