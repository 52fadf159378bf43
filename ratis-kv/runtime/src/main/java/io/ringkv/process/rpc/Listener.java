package io.ringkv.process.rpc;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.ChannelOption;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import io.ringkv.file.ConnectionBudget;
import io.ringkv.jvm.JvmMemory;
import io.ringkv.process.parsing.BoundedRequests;
import io.ringkv.process.parsing.MessageBounds;
import io.ringkv.process.tls.PeerIdentity;
import io.ringkv.rpc.DiscoveryGrpc;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.support.Channels;
import io.ringkv.rpc.support.EventLoops;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.support.HostPort;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC server on one port. The port is bound first, so that its number is known, and the services are added later.
 * Until then calls fail with {@code STARTING}, which clients retry; they would not retry gRPC's "unknown method".
 * Created and closed by one thread.
 */
public final class Listener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
    private static final long CALLS_END_MILLIS = 100;
    private static final long END_MILLIS = 1_000;
    private static final long REQUEST_MILLIS_MAX = 10_000;

    /**
     * Most calls that one connection may have open. A client has a few streams and calls for information; each may hold
     * the beginning of a large message.
     */
    private static final int CALLS_PER_CONNECTION_MAX = 128;

    /** The listener rejects keep-alive pings at shorter intervals. */
    private static final long KEEP_ALIVE_PERMITTED_MILLIS = 1_000;

    /** For the methods to which access control has not given lower bounds. */
    private static final MessageBounds BOUNDS =
            MessageBounds.ofHeap(JvmMemory.ofProcess().heapBytes());

    private final Registry registry = new Registry();
    private final ArrivalLimit arrivals;
    private final Server server;
    private final EventLoops loops;

    private Listener(String host, int port, int messageBytesMax, EventLoops loops, Consumer<NettyServerBuilder> tls)
            throws IOException {
        this.loops = loops;
        this.arrivals = new ArrivalLimit(loops.group(), REQUEST_MILLIS_MAX);
        NettyServerBuilder builder = builder(new InetSocketAddress(host, port), loops);
        tls.accept(builder);
        this.server = builder.maxInboundMessageSize(messageBytesMax)
                .fallbackHandlerRegistry(registry)
                .build()
                .start();
    }

    /**
     * Binds the port; 0 is any free one.
     *
     * @param name name of the port, for error messages
     * @param messageBytesMax a longer message ends its call without being read
     * @param tls secures the port
     * @throws RingKvException {@code PORT_IN_USE} if it cannot be listened on
     */
    public static Listener listen(
            String name,
            String host,
            int port,
            int messageBytesMax,
            EventLoops loops,
            Consumer<NettyServerBuilder> tls) {
        try {
            return new Listener(host, port, messageBytesMax, loops, tls);
        } catch (IOException e) {
            throw new RingKvException(
                    ErrorCode.PORT_IN_USE, "Cannot listen on the " + name + " port " + host + ":" + port, e);
        }
    }

    /** Binds the peer port, whose connections the clients of other ports cannot use up. */
    public static Listener listenForPeers(
            String host, int port, int messageBytesMax, EventLoops loops, Consumer<NettyServerBuilder> tls) {
        int guaranteed = ConnectionBudget.OF_PROCESS.guaranteedToPeers();
        return listen(
                "peer",
                host,
                port,
                messageBytesMax,
                loops,
                tls.andThen(builder -> builder.channelFactory(
                        () -> new LimitedServerChannel(ConnectionBudget.CONNECTIONS, guaranteed))));
    }

    /** A gRPC server on all loops with the limits of a listener; the caller adds the services. */
    public static NettyServerBuilder builder(InetSocketAddress address, EventLoops loops) {
        return NettyServerBuilder.forAddress(address)
                .directExecutor()
                .bossEventLoopGroup(loops.group())
                .workerEventLoopGroup(loops.group())
                .channelFactory(() -> new LimitedServerChannel(ConnectionBudget.CONNECTIONS))
                .withChildOption(ChannelOption.TCP_NODELAY, true)
                .flowControlWindow(Channels.FLOW_CONTROL_WINDOW_BYTES)
                .maxInboundMessageSize(Limits.MAX_FRAME_BYTES)
                .keepAliveTime(Channels.KEEP_ALIVE_MILLIS, TimeUnit.MILLISECONDS)
                .keepAliveTimeout(Channels.KEEP_ALIVE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                .permitKeepAliveTime(KEEP_ALIVE_PERMITTED_MILLIS, TimeUnit.MILLISECONDS)
                .permitKeepAliveWithoutCalls(true)
                .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION_MAX)
                .addStreamTracerFactory(ArrivingMessage.FACTORY);
    }

    /** Whether a process of some cluster looked for managers here before the services were added. */
    public boolean hasRefusedDiscovery() {
        return registry.hasRefusedDiscovery;
    }

    /** Sets where a method is looked up that none of the services has. */
    public void fallBackTo(Function<String, @Nullable ServerMethodDefinition<?, ?>> lookup) {
        registry.fallback = lookup;
    }

    /**
     * Returns a view of the loops on which a batch stream to this listener stays inside the process, with the rights of
     * a member.
     *
     * @param advertised the address of this listener in the shard map
     */
    public EventLoops withLocalStreams(EventLoops callers, HostPort advertised) {
        String stream = KvGrpc.getStreamMethod().getFullMethodName();
        Attributes peer = PeerIdentity.ofThisProcess()
                .set(
                        Grpc.TRANSPORT_ATTR_REMOTE_ADDR,
                        InetSocketAddress.createUnresolved(advertised.host(), advertised.port()))
                .build();
        return callers.withInterceptor(new ClientInterceptor() {
            @Override
            public <Q, P> ClientCall<Q, P> interceptCall(
                    MethodDescriptor<Q, P> method, CallOptions options, Channel next) {
                boolean isLocal = method.getFullMethodName().equals(stream)
                        && next.authority().equals(advertised.toString());
                ServerMethodDefinition<?, ?> service = isLocal ? registry.lookupMethod(stream, null) : null;
                return service == null
                        ? next.newCall(method, options)
                        : new LocalCall<>(method, EventLoops.running(callers.group()), service, loops.next(), peer);
            }
        });
    }

    /** The port it listens on. */
    public int port() {
        return server.getPort();
    }

    /**
     * Starts routing calls to these services. A request must arrive within 10 s, except for services with client
     * streams, which enforce their own timeouts.
     */
    public void serve(ServerServiceDefinition... services) {
        registry.serve(Stream.of(services)
                .map(service -> BoundedRequests.wrap(service, method -> BOUNDS))
                .map(this::limited)
                .toList());
    }

    private ServerServiceDefinition limited(ServerServiceDefinition service) {
        return service.getMethods().stream()
                        .allMatch(
                                method -> method.getMethodDescriptor().getType().clientSendsOneMessage())
                ? ServerInterceptors.intercept(service, arrivals)
                : service;
    }

    @Override
    public void close() throws InterruptedException {
        server.shutdown();
        if (!server.awaitTermination(CALLS_END_MILLIS, TimeUnit.MILLISECONDS)) {
            server.shutdownNow();
            if (!server.awaitTermination(END_MILLIS, TimeUnit.MILLISECONDS)) {
                LOG.warn("event=listener-close-timeout port={}", server.getPort());
            }
        }
    }

    private static final class Registry extends HandlerRegistry {
        private volatile @Nullable Map<String, ServerMethodDefinition<?, ?>> methods;

        private volatile boolean hasRefusedDiscovery;
        private volatile Function<String, @Nullable ServerMethodDefinition<?, ?>> fallback = name -> null;

        void serve(List<ServerServiceDefinition> services) {
            Map<String, ServerMethodDefinition<?, ?>> all = new HashMap<>();
            for (ServerServiceDefinition service : services) {
                for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
                    all.put(method.getMethodDescriptor().getFullMethodName(), method);
                }
            }
            methods = all;
        }

        @Override
        public @Nullable ServerMethodDefinition<?, ?> lookupMethod(String methodName, @Nullable String authority) {
            Map<String, ServerMethodDefinition<?, ?>> known = methods;
            if (known == null && methodName.startsWith(DiscoveryGrpc.SERVICE_NAME)) {
                hasRefusedDiscovery = true;
            }
            ServerMethodDefinition<?, ?> method = known == null ? refusing(methodName) : known.get(methodName);
            return method == null ? fallback.apply(methodName) : method;
        }

        private static ServerMethodDefinition<byte[], byte[]> refusing(String methodName) {
            MethodDescriptor<byte[], byte[]> any = MethodDescriptor.newBuilder(new Ignored(), new Ignored())
                    .setType(MethodDescriptor.MethodType.UNKNOWN)
                    .setFullMethodName(methodName)
                    .build();
            return ServerMethodDefinition.create(any, (call, headers) -> refuse(call));
        }

        private static ServerCall.Listener<byte[]> refuse(ServerCall<byte[], byte[]> call) {
            StatusRuntimeException status = FailureStatus.toStatus(
                    new RingKvException(ErrorCode.STARTING, "This process has not finished starting"));
            Metadata trailers = status.getTrailers();
            call.close(status.getStatus(), trailers == null ? new Metadata() : trailers);
            return new ServerCall.Listener<>() {};
        }
    }

    private static final class Ignored implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            return new byte[0];
        }
    }
}
