package io.ringkv.rpc.support;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.ringkv.common.limit.Limits;
import java.util.concurrent.TimeUnit;

/**
 * Opens connections, with the limits that listeners use as well. They are plaintext, and gRPC does not retry, buffer or
 * compress, because the layers above decide that.
 */
public final class Channels {

    /** Bytes that may be under way on one stream before the receiver has taken them. */
    public static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;

    /** Time to establish a connection. */
    public static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    /** A connection with calls that is silent for so long is probed. */
    public static final long KEEP_ALIVE_MILLIS = 10_000;

    /** A probed connection that stays silent for so long is closed. */
    public static final long KEEP_ALIVE_TIMEOUT_MILLIS = 5_000;

    private Channels() {}

    /**
     * A connection that is established with its first call. Callbacks run on the loop.
     *
     * @param loops where the connection lives: a whole group, or one loop if several connections shall share a thread
     */
    public static ManagedChannel open(HostPort address, EventLoops loops, EventLoopGroup where) {
        return NettyChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .directExecutor()
                .disableRetry()
                // A proxy configured for the JVM is meant for the web.
                .proxyDetector(target -> null)
                .eventLoopGroup(where)
                .channelFactory(loops.connections())
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .withOption(ChannelOption.TCP_NODELAY, true)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(Limits.MAX_FRAME_BYTES)
                .keepAliveTime(KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .build();
    }
}
