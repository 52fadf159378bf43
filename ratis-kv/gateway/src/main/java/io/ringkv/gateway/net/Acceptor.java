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
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The listening sockets of a gateway and their connections. The sockets use an event loop of the process. The connections
 * have loops of their own, whose threads start on first use, so that their load does not delay the process.
 */
public final class Acceptor implements AutoCloseable {
    /** Separate from the budget of the gRPC ports, which the clients of a gateway must not use up. */
    private static final int PROCESS_CONNECTIONS = Math.max(32, ConnectionBudget.OF_PROCESS.allPorts() / 4);

    private static final Semaphore PERMITS = new Semaphore(PROCESS_CONNECTIONS);

    /** The other protocols must not use up the connections of the port that answers health probes. */
    private static final Semaphore HTTP_PERMITS =
            new Semaphore(ConnectionBudget.OF_PROCESS.httpPort() + PROCESS_CONNECTIONS / 2);

    private static final int PORT_CONNECTIONS = Math.min(4_096, PROCESS_CONNECTIONS / 2);

    /** So many further connections may send a probe or learn why they are refused. A new one displaces the oldest. */
    private static final int EXCESS_CONNECTIONS = Math.min(64, PORT_CONNECTIONS / 4);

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
        boolean isHttp = name.equals("http");
        int limit = isHttp ? ConnectionBudget.OF_PROCESS.httpPort() : PORT_CONNECTIONS;
        PortConnections open = new PortConnections(limit, EXCESS_CONNECTIONS);
        ChannelFuture bound = new ServerBootstrap()
                .group(listening.group(), serving.group())
                .channelFactory(
                        () -> new LimitedServerChannel(limit + 2 * EXCESS_CONNECTIONS, isHttp ? HTTP_PERMITS : PERMITS))
                .childOption(ChannelOption.TCP_NODELAY, true)
                .childOption(ChannelOption.SO_KEEPALIVE, true)
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        accept(channel, protocols.apply(channel), open, isHttp);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        if (!bound.isSuccess()) {
            throw RingKvException.builder(ErrorCode.PORT_IN_USE)
                    .sentence("Cannot listen on the " + name + " port " + address.getHostString() + ":"
                            + address.getPort())
                    .cause(bound.cause())
                    .advice("Set " + setting + " to a free port, or to +N for the base port + N")
                    .build();
        }
        sockets.add(bound.channel());
        return bound.channel();
    }

    /** Every connection of every port is set up here. */
    private void accept(Channel channel, Protocol protocol, PortConnections open, boolean answersProbes) {
        GatewayConnection connection = new GatewayConnection(channel, protocol, memory, depth);
        channel.config().setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator(512, 2_048, READ_BYTES_MAX));
        channel.pipeline().addLast(connection);
        connections.put(connection, channel.eventLoop());
        var unused = channel.closeFuture().addListener(closed -> connections.remove(connection));
        RingKvException full = open.add(channel);
        boolean isRefused = full != null && !(answersProbes && protocol.restrictToProbe(full));
        tls.secure(channel, isRefused, connection::refuse);
        if (full != null && isRefused) {
            connection.refuse(full);
        }
    }

    /** Closes the ports, and waits up to 1 s for the replies to the requests that were read. */
    @Override
    public void close() {
        sockets.forEach(socket -> socket.close().awaitUninterruptibly(DRAIN_MILLIS));
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (EventLoop loop : Set.copyOf(connections.values())) {
            CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();
            loop.execute(() -> drain(loop, drained));
            all.add(drained.completeOnTimeout(null, DRAIN_MILLIS, TimeUnit.MILLISECONDS));
        }
        all.forEach(CompletableFuture::join);
    }

    private void drain(EventLoop loop, CompletableFuture<@Nullable Void> drained) {
        List<GatewayConnection> own = connections.keySet().stream()
                .filter(connection -> loop.equals(connections.get(connection)))
                .toList();
        own.forEach(GatewayConnection::finish);
        if (drained.isDone() || own.stream().noneMatch(GatewayConnection::isBusy)) {
            drained.complete(null);
        } else {
            var unused = loop.schedule(() -> drain(loop, drained), DRAIN_CHECK_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
