package io.ringkv.rpc.support;

import static com.google.common.base.Preconditions.checkArgument;

import io.grpc.ClientInterceptor;
import io.netty.channel.ChannelFactory;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The Netty event loops of a process. Every incoming and outgoing connection is assigned to one of them, and callbacks
 * run directly on it. There are deliberately few threads, one by default, so that requests that arrive together are
 * processed and answered in batches.
 *
 * <p>Code that runs on a loop must not block. Thread-safe.
 */
public final class EventLoops implements AutoCloseable {

    private static final long CLOSE_TIMEOUT_MILLIS = 2_000;

    private final EventLoopGroup group;
    private final ChannelFactory<NioSocketChannel> connections;
    private final @Nullable SslContext tls;
    private final List<ClientInterceptor> interceptors;

    private EventLoops(EventLoopGroup group, ChannelFactory<NioSocketChannel> connections) {
        this(group, connections, null, List.of());
    }

    private EventLoops(
            EventLoopGroup group,
            ChannelFactory<NioSocketChannel> connections,
            @Nullable SslContext tls,
            List<ClientInterceptor> interceptors) {
        this.tls = tls;
        this.interceptors = interceptors;
        this.group = group;
        this.connections = connections;
    }

    /**
     * Starts loops with daemon threads.
     *
     * @param threads number of loops, 1 or more
     * @param name name of the threads, a number is added
     */
    public static EventLoops start(int threads, String name) {
        return start(threads, name, NioSocketChannel::new);
    }

    /**
     * Starts loops that use a custom factory for outgoing connections.
     *
     * @param connections creates an unconnected channel
     */
    @SuppressWarnings("deprecation") // Applications may run on Netty 4.1, which lacks the replacement.
    public static EventLoops start(int threads, String name, ChannelFactory<NioSocketChannel> connections) {
        checkArgument(threads >= 1, "event loop threads: %s (expected: 1 or more)", threads);
        return new EventLoops(new NioEventLoopGroup(threads, new DefaultThreadFactory(name, true)), connections);
    }

    /** Wraps an existing group that supports {@link NioSocketChannel}. Closing the result shuts the group down. */
    public static EventLoops of(EventLoopGroup group) {
        return new EventLoops(group, NioSocketChannel::new);
    }

    /**
     * The same loops, for channels that send an {@code authorization} header. Closing either closes both.
     *
     * @param authorization asked at each call; null means no header
     */
    public EventLoops withAuthorization(Supplier<@Nullable String> authorization) {
        return new EventLoops(group, connections, tls, List.of(AuthHeaders.authorizing(authorization)));
    }

    /** Returns the same loops with one more interceptor on their channels. */
    public EventLoops withInterceptor(ClientInterceptor added) {
        return new EventLoops(
                group,
                connections,
                tls,
                Stream.concat(interceptors.stream(), Stream.of(added)).toList());
    }

    List<ClientInterceptor> interceptors() {
        return interceptors;
    }

    /** Returns all loops, for a server or for channels that may use any of them. */
    public EventLoopGroup group() {
        return group;
    }

    /** Returns the loop that runs the current thread, or any loop of the group if none does. */
    public static EventExecutor running(EventLoopGroup loops) {
        for (EventExecutor each : loops) {
            if (each.inEventLoop()) {
                return each;
            }
        }
        return loops.next();
    }

    /** One of the loops, in turn; use it as the group of channels that must share a thread. */
    public EventLoop next() {
        return group.next();
    }

    /** Returns a view of each single loop. */
    public List<EventLoops> each() {
        return StreamSupport.stream(group.spliterator(), false)
                .map(loop -> new EventLoops((EventLoop) loop, connections, tls, interceptors))
                .toList();
    }

    /** Makes outgoing connections on these loops. */
    public ChannelFactory<NioSocketChannel> connections() {
        return connections;
    }

    /**
     * Returns a view of the same threads whose outgoing connections use TLS. Applications set {@code ClientOptions.tls}
     * instead.
     */
    public EventLoops withTls(SslContext context) {
        return new EventLoops(group, connections, context, interceptors);
    }

    @Nullable
    SslContext tls() {
        return tls;
    }

    /** Shuts the threads down without waiting. May be called on an event loop. */
    public void closeLater() {
        Future<?> ignored = group.shutdownGracefully(0, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
    }

    /**
     * Shuts the threads down and waits at most 2 s. Close channels and servers first. Must not be called on an event
     * loop.
     */
    @Override
    public void close() {
        closeLater();
        group.terminationFuture().awaitUninterruptibly(CLOSE_TIMEOUT_MILLIS);
    }
}
