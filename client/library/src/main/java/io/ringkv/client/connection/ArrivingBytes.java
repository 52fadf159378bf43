package io.ringkv.client.connection;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes received on a connection, including those of incomplete messages. Over a slow link, a large reply
 * can take longer than the idle timeout and delay the heartbeats behind it. Written by transport threads, readable by
 * any thread.
 */
final class ArrivingBytes extends ClientStreamTracer.Factory {
    private final AtomicLong count = new AtomicLong();

    /** Increases whenever bytes arrive. */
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
