package io.ringkv.gateway.net;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.ringkv.common.error.RingKvException;
import org.jspecify.annotations.Nullable;

/** Turns the bytes of one connection into calls. Runs on the connection's event loop. */
public interface Protocol {

    /**
     * Consumes input up to the end of the next request.
     *
     * @param ended whether the client has finished sending
     * @return null if the request is not complete
     * @throws RingKvException if the input cannot be read any further; the connection is closed after the refusal
     */
    @Nullable
    GatewayCall next(ByteBuf input, boolean ended);

    /** Called before any input. */
    default void open(Channel channel) {}

    /**
     * Called before any input if the port is full.
     *
     * @return whether the protocol will answer one health probe, and refuse anything else with this error
     */
    default boolean restrictToProbe(RingKvException refusal) {
        return false;
    }

    /** Encodes an error as a reply. */
    byte[] refusal(RingKvException reason);

    /** What it keeps between requests. The memory limit counts it. */
    default long heldBytes() {
        return 0;
    }

    /** Whether it makes calls without reading requests. Input is then read only to notice its end. */
    default boolean isStreaming() {
        return false;
    }

    /** Whether its clients may send a whole pipeline before they take a reply, so that input must be buffered. */
    default boolean readsAhead() {
        return false;
    }

    /** Called when the connection is closed. */
    default void close() {}

    /** The time after which a connection without requests is closed; 0 for never. */
    default int idleSeconds() {
        return 0;
    }
}
