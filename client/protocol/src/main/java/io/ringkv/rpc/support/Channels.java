package io.ringkv.rpc.support;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.ringkv.common.limit.Limits;
import java.util.concurrent.TimeUnit;

/**
 * Opens gRPC channels whose settings match those of the listeners. A channel uses TLS if its loops do. gRPC does not
 * retry, buffer or compress, because higher layers decide that.
 */
public final class Channels {

    /** The HTTP/2 flow-control window of a stream. */
    public static final int FLOW_CONTROL_WINDOW_BYTES = 1 << 20;

    /** Time to establish a connection. */
    public static final int CONNECT_TIMEOUT_MILLIS = 1_000;

    /** A connection with active calls is pinged after it has been idle for this long. */
    public static final long KEEP_ALIVE_MILLIS = 10_000;

    /** A connection is closed if a ping gets no response within this time. */
    public static final long KEEP_ALIVE_TIMEOUT_MILLIS = 5_000;

    private Channels() {}

    /**
     * Creates a channel that connects on its first call. Callbacks run on the event loop.
     *
     * @param where the loops that run the channel: a whole group, or one loop if several channels must share a thread
     */
    public static ManagedChannel open(HostPort address, EventLoops loops, EventLoopGroup where) {
        return open(address, loops, where, HostWatch.Lookup.SYSTEM);
    }

    @SuppressWarnings("deprecation") // the alternative to nameResolverFactory is a registry for the whole JVM
    static ManagedChannel open(HostPort address, EventLoops loops, EventLoopGroup where, HostWatch.Lookup lookup) {
        NettyChannelBuilder builder = NettyChannelBuilder.forAddress(address.host(), address.port());
        HostNameResolver resolver =
                HostWatch.isName(address) ? new HostNameResolver(address, lookup, where.next()) : null;
        if (resolver != null) {
            builder.nameResolverFactory(resolver).intercept(resolver);
        }
        ManagedChannel channel = (loops.tls() == null ? builder.usePlaintext() : builder.sslContext(loops.tls()))
                .directExecutor()
                .disableRetry()
                .intercept(loops.interceptors())
                // A proxy configured for the JVM is meant for the web.
                .proxyDetector(target -> null)
                .eventLoopGroup(where)
                .channelFactory(loops.connections())
                .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
                .withOption(ChannelOption.TCP_NODELAY, true)
                .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(Limits.MAX_CLUSTER_MESSAGE_BYTES)
                .keepAliveTime(KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(KEEP_ALIVE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .build();
        if (resolver != null) {
            resolver.whenHostMoves(channel::enterIdle);
        }
        return channel;
    }
}
