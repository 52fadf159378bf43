package io.ringkv.support.rpc;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.netty.channel.EventLoopGroup;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.HostPort;
import java.util.concurrent.TimeUnit;

/**
 * The long-lived channel to one address. A channel that has failed is replaced, because gRPC would fail all its calls
 * for a backoff of up to two minutes. Thread-safe.
 */
public final class ReconnectingChannel {
    private final HostPort address;
    private final EventLoops loops;
    private final EventLoopGroup where;
    private final long pauseMillis;
    private ManagedChannel channel;
    private volatile boolean isPausing;

    /** @param pauseMillis the least time between two replacements; 0 if the caller paces its own retries */
    public ReconnectingChannel(HostPort address, EventLoops loops, EventLoopGroup where, long pauseMillis) {
        this.address = address;
        this.loops = loops;
        this.where = where;
        this.pauseMillis = pauseMillis;
        this.channel = Channels.open(address, loops, where);
    }

    public HostPort address() {
        return address;
    }

    /** Returns the channel for the next call. */
    public synchronized ManagedChannel get() {
        if (!isPausing && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            channel.shutdown();
            channel = Channels.open(address, loops, where);
            if (pauseMillis > 0) {
                isPausing = true;
                var unused = where.schedule(
                        () -> {
                            isPausing = false;
                        },
                        pauseMillis,
                        TimeUnit.MILLISECONDS);
            }
        }
        return channel;
    }

    /** Ends the connection and its calls. */
    public synchronized void close() {
        channel.shutdownNow();
    }
}
