package io.ringkv.gateway.net;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.memory.PortMemory;
import io.ringkv.process.rpc.LimitedServerChannel;
import io.ringkv.process.tls.ProcessTls;
import io.ringkv.rpc.support.EventLoops;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The listening sockets of a gateway and their connections. The sockets use an event loop of the process. The
 * connections have loops of their own, whose threads start on first use, so that their load does not delay the process.
 */
public final class Acceptor implements AutoCloseable {

    private static final int READ_BYTES_MAX = 32 << 10;
    private static final long DRAIN_MILLIS = 1_000;
    private static final long DRAIN_CHECK_MILLIS = 5;

    private final EventLoops listening;
    private final EventLoops serving;
    private final PortMemory memory;
    private final int depth;
    private final ProcessTls tls;
    private final List<Channel> sockets = new CopyOnWriteArrayList<>();
    private final Map<GatewayConnection, EventLoop> connections = new ConcurrentHashMap<>();
    private @Nullable CompletableFuture<?> drainedAll;

    /**
     * Opens no port yet.
     *
     * @param serving the loops of the connections, whose shutdown closes them
     * @param depth the most unanswered requests of a connection
     */
    public Acceptor(EventLoops listening, EventLoops serving, PortMemory memory, int depth, ProcessTls tls) {
        this.tls = tls;
        this.listening = listening;
        this.serving = serving;
        this.memory = memory;
        this.depth = depth;
    }

    /**
     * Opens a port.
     *
     * @param name of the port, for error messages
     * @throws RingKvException PORT_IN_USE
     */
    public Channel listen(
            String name, String setting, InetSocketAddress address, Function<Channel, Protocol> protocols) {
        LimitedServerChannel socket = new LimitedServerChannel(ConnectionBudget.CONNECTIONS);
        PortConnections open = new PortConnections(socket::limit);
        ChannelFuture bound = new ServerBootstrap()
                .group(listening.group(), serving.group())
                .channelFactory(() -> socket)
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, protocols.apply(channel), open);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw portInUse(name, setting, address, bound.cause());
        }
        sockets.add(bound.channel());
        return bound.channel();
    }

    /**
     * Binds a port without listening on it, so that connections are refused. The caller closes the socket just before
     * {@link #listen}.
     *
     * @throws RingKvException PORT_IN_USE
     */
    public static Socket reserve(String name, String setting, InetSocketAddress address) {
        Socket socket = new Socket();
        try {
            socket.setReuseAddress(true);
            socket.bind(address);
            return socket;
        } catch (IOException e) {
            release(socket);
            throw portInUse(name, setting, address, e);
        }
    }

    public static void release(Socket reserved) {
        try {
            reserved.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static RingKvException portInUse(String name, String setting, InetSocketAddress address, Throwable cause) {
        return RingKvException.builder(ErrorCode.PORT_IN_USE)
                .sentence("Cannot listen on the " + name + " port " + address.getHostString() + ":" + address.getPort())
                .cause(cause)
                .advice("Set " + setting + " to a free port, or to +N for the base port + N")
                .build();
    }

    /** Every connection of every port is set up here. */
    private void accept(Channel channel, Protocol protocol, PortConnections open) {
        GatewayConnection connection = new GatewayConnection(channel, protocol, memory, depth);
        channel.config().setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(512, 2_048, READ_BYTES_MAX));
        channel.pipeline().addLast(connection);
        connections.put(connection, channel.eventLoop());
        var unused = channel.closeFuture().addListener(closed -> connections.remove(connection));
        RingKvException full = open.add(channel);
        boolean isRefused = full != null && !protocol.restrictToProbe(full);

        tls.secure(channel, isRefused, connection::refuse);
        if (full != null && isRefused) {
            connection.refuse(full);
        }
    }

    /** Closes the ports, and waits up to 1 s for the replies to the requests that were read. */
    @Override
    public void close() {
        drain(DRAIN_MILLIS).join();
    }

    /**
     * Closes the ports, and completes when the requests that were read are answered, or after the timeout. Only the
     * first call counts.
     */
    public synchronized CompletableFuture<?> drain(long timeoutMillis) {
        if (drainedAll != null) {
            return drainedAll;
        }
        sockets.forEach(socket -> socket.close().awaitUninterruptibly(DRAIN_MILLIS));
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (EventLoop loop : Set.copyOf(connections.values())) {
            CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();
            loop.execute(() -> drain(loop, drained));
            all.add(drained.completeOnTimeout(null, timeoutMillis, TimeUnit.MILLISECONDS));
        }
        drainedAll = CompletableFuture.allOf(all.toArray(CompletableFuture[]::new));
        return drainedAll;
    }

    private void drain(EventLoop loop, CompletableFuture<@Nullable Void> drained) {
        List<GatewayConnection> own = connections.keySet().stream()
                .filter(connection -> loop.equals(connections.get(connection)))
                .toList();
        own.forEach(GatewayConnection::finish);
        if (drained.isDone() || own.stream().noneMatch(GatewayConnection::awaitsReply)) {
            drained.complete(null);
        } else {
            var unused = loop.schedule(() -> drain(loop, drained), DRAIN_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
