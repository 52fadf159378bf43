package io.ringkv.raft.node;

import io.ringkv.raft.RaftTls;
import java.net.SocketAddress;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections and the open calls of one gRPC server.
 *
 * <p>A connection above the limit is closed at once. A call above the limit closes the connection that has the most
 * calls. HTTP/2's own limit would make new calls wait instead, and they could wait indefinitely, because a leader
 * abandons streams without ending them (Ratis: {@code GrpcLogAppender#resetClient}). A peer whose connection is closed
 * reconnects, and opens only the calls that it needs.
 *
 * <p>Thread-safe.
 */
final class ConnectionLimits {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLimits.class);
    private static final int REFUSED_PER_LINE = 1_000;

    private final int connectionsMax;
    private final int callsMax;
    private final Map<SocketAddress, Connection> connections = new HashMap<>();
    private long refused;

    private static final class Connection {
        private final Channel socket;
        private final SocketAddress peer;
        private int calls;

        Connection(Channel socket) {
            this.socket = socket;
            this.peer = socket.remoteAddress();
        }

        /** Bypasses gRPC's handler, which would wait for the open calls to end. */
        void close() {
            socket.eventLoop().execute(() -> socket.unsafe().close(socket.voidPromise()));
        }
    }

    /** @param callsMax of all connections together */
    ConnectionLimits(int connectionsMax, int callsMax) {
        this.connectionsMax = connectionsMax;
        this.callsMax = callsMax;
    }

    NettyServerBuilder applyTo(NettyServerBuilder builder, RaftTls tls) {
        return builder.protocolNegotiator(new Negotiator(tls)).intercept(this::count);
    }

    private synchronized boolean admit(Connection connection) {
        if (connections.size() < connectionsMax) {
            connections.put(connection.peer, connection);
            return true;
        }
        if (refused++ % REFUSED_PER_LINE == 0) {
            LOG.warn("event=too-many-raft-connections limit={} peer={}", connectionsMax, connection.peer);
        }
        return false;
    }

    private synchronized void forget(Connection connection) {
        connections.remove(connection.peer, connection);
    }

    /** Counts a new call; returns null if its connection is closed. */
    private synchronized @Nullable Connection callBegins(@Nullable SocketAddress peer) {
        Connection connection = connections.get(peer);
        if (connection == null) {
            return null;
        }
        connection.calls++;
        if (connections.values().stream().mapToInt(each -> each.calls).sum() > callsMax) {
            Connection busiest = Collections.max(connections.values(), Comparator.comparingInt(each -> each.calls));
            LOG.warn("event=too-many-raft-calls limit={} peer={} calls={}", callsMax, busiest.peer, busiest.calls);
            forget(busiest);
            busiest.close();
        }
        return connection;
    }

    private synchronized void callEnds(Connection connection) {
        connection.calls--;
    }

    private <Q, R> ServerCall.Listener<Q> count(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Connection connection = callBegins(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        if (connection == null) {
            call.close(Status.UNAVAILABLE.withDescription("the connection is closed"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onComplete() {
                callEnds(connection);
                super.onComplete();
            }

            @Override
            public void onCancel() {
                callEnds(connection);
                super.onCancel();
            }
        };
    }

    /** The only hook that sees a connection before its handshake without replacing gRPC's event loops. */
    private final class Negotiator implements ProtocolNegotiator {
        private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
        private final RaftTls tls;

        Negotiator(RaftTls tls) {
            this.tls = tls;
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
            return new ChannelHandlerAdapter() {
                @Override
                public void handlerAdded(ChannelHandlerContext context) {
                    if (!tls.admits(context.channel())) {
                        var unused = context.close();
                        return;
                    }
                    Connection connection = new Connection(context.channel());
                    context.pipeline().replace(this, null, tls.newHandler(grpc));
                    if (admit(connection)) {
                        var unused = context.channel().closeFuture().addListener(closed -> forget(connection));
                    } else {
                        connection.close();
                    }
                }
            };
        }

        @Override
        public AsciiString scheme() {
            return plaintext.scheme();
        }

        @Override
        public void close() {
            plaintext.close();
        }
    }
}
