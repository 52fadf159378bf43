package io.ringkv.client.connection;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts what arrives on a connection, also of a message that is not whole yet: over a slow link a large answer takes longer than a
 * server may be silent, and keeps its signs of life waiting. Written by the transport's threads, read by any.
 */
final class ArrivingBytes extends ClientStreamTracer.Factory {
    private final AtomicLong count = new AtomicLong();

    /** Grows whenever something has arrived. */
    long count() {
        return count.get();
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo stream, Metadata headers) {
        return new ClientStreamTracer() {
            @Override
            public void inboundWireSize(long bytes) {
                count.addAndGet(bytes);
            }
        };
    }
}
