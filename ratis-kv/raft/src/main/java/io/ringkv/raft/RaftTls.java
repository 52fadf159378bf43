package io.ringkv.raft;

import io.ringkv.rpc.tls.TlsMaterial;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiationEvent;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBufAllocator;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS on the Raft port. Ratis' own TLS configuration cannot accept plaintext on the same port or replace its
 * certificates, and Ratis has a private copy of Netty, which cannot use the contexts of the other ports. Thread-safe.
 */
public final class RaftTls {
    /** Plaintext. */
    public static final RaftTls OFF = new RaftTls(null, true, false, (local, remote) -> true);

    private final @Nullable Supplier<TlsMaterial> latest;
    private final boolean acceptsPlaintext;
    private final boolean connectsWithTls;
    private final BiPredicate<SocketAddress, SocketAddress> admits;
    private volatile @Nullable Contexts built;

    /** One version of the certificates, in the form that Ratis' Netty needs. */
    private static final class Contexts {
        private final TlsMaterial members;
        private final SslContext client;

        Contexts(TlsMaterial members) {
            this.members = members;
            this.client =
                    build(SslContextBuilder.forClient().keyManager(Objects.requireNonNull(members.own())), members);
        }

        /**
         * A context of its own for each connection has no session and no ticket key that a peer could resume, so every
         * handshake verifies a certificate. Ratis' Netty has an advisory about resumed sessions.
         */
        SslContext newServer() {
            return build(
                    SslContextBuilder.forServer(Objects.requireNonNull(members.own()))
                            .clientAuth(ClientAuth.REQUIRE),
                    members);
        }

        private static SslContext build(SslContextBuilder builder, TlsMaterial members) {
            try {
                return (members.needsJdk()
                                ? GrpcSslContexts.configure(builder, SslProvider.JDK)
                                : GrpcSslContexts.configure(builder))
                        .protocols(TlsMaterial.PROTOCOLS)
                        .ciphers(TlsMaterial.CIPHERS)
                        .trustManager(members.trust())
                        .build();
            } catch (SSLException e) {
                throw TlsMaterial.unusable(e);
            }
        }
    }

    /**
     * @param latest trusts only members, and is asked for each connection; null without TLS
     * @param admits whether a connection with this local and remote address may go on
     */
    public RaftTls(
            @Nullable Supplier<TlsMaterial> latest,
            boolean acceptsPlaintext,
            boolean connectsWithTls,
            BiPredicate<SocketAddress, SocketAddress> admits) {
        this.admits = admits;
        this.latest = latest;
        this.acceptsPlaintext = acceptsPlaintext;
        this.connectsWithTls = connectsWithTls;
        this.built = latest == null ? null : new Contexts(latest.get());
    }

    private Contexts contexts() {
        TlsMaterial members = Objects.requireNonNull(latest).get();
        Contexts contexts = Objects.requireNonNull(built);
        if (!contexts.members.equals(members)) {
            contexts = new Contexts(members);
            built = contexts;
        }
        return contexts;
    }

    /** The context of outgoing connections; null for plaintext. */
    public @Nullable SslContext clientContext() {
        return connectsWithTls ? new RenewedContext() : null;
    }

    /** Begins a channel to the Raft port of another member. */
    public NettyChannelBuilder channelTo(String target) {
        NettyChannelBuilder builder = NettyChannelBuilder.forTarget(target);
        return connectsWithTls ? builder.sslContext(new RenewedContext()) : builder.usePlaintext();
    }

    /** Whether an accepted connection may go on. */
    public boolean admits(Channel connection) {
        return admits.test(connection.localAddress(), connection.remoteAddress());
    }

    /** The first handler of an accepted connection. */
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        if (latest == null) {
            return InternalProtocolNegotiators.serverPlaintext().newHandler(grpc);
        }
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                ByteBuf bytes = (ByteBuf) message;
                ProtocolNegotiator chosen = acceptsPlaintext
                                && bytes.getByte(bytes.readerIndex()) != TlsMaterial.HANDSHAKE_RECORD
                        ? InternalProtocolNegotiators.serverPlaintext()
                        : InternalProtocolNegotiators.serverTls(contexts().newServer());
                context.pipeline().replace(this, null, chosen.newHandler(grpc));
                context.pipeline().fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
                context.pipeline().fireChannelRead(bytes);
            }
        };
    }

    /** Gives each connection the latest context. Ratis keeps its channels as long as it runs. */
    private final class RenewedContext extends SslContext {
        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator) {
            return contexts().client.newEngine(allocator);
        }

        /** The host is a member's id here, which is no name to send or verify. */
        @Override
        public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
            return newEngine(allocator);
        }

        @Override
        public boolean isClient() {
            return true;
        }

        @Override
        public List<String> cipherSuites() {
            return contexts().client.cipherSuites();
        }

        @Override
        @SuppressWarnings("deprecation") // gRPC asks for it
        public org.apache.ratis.thirdparty.io.netty.handler.ssl.ApplicationProtocolNegotiator
                applicationProtocolNegotiator() {
            return contexts().client.applicationProtocolNegotiator();
        }

        @Override
        public SSLSessionContext sessionContext() {
            return contexts().client.sessionContext();
        }
    }
}
