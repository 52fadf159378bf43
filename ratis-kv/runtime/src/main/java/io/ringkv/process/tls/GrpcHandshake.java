package io.ringkv.process.tls;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyServerBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import io.ringkv.rpc.support.FailureStatus;
import io.ringkv.rpc.tls.TlsMaterial;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLSession;

/** Begins each connection of a gRPC port with TLS or plaintext, depending on its first byte. */
final class GrpcHandshake implements ProtocolNegotiator {
    private static final int RECORD_HEADER_BYTES = 5;
    private static final int RECORD_BYTES_MAX = 16 << 10;
    private static final long TIMEOUT_SECONDS = 20;
    private static final long LINGER_SECONDS = 2;
    private static final int SETTINGS = 4;
    private static final int GOAWAY = 7;
    private static final int REFUSED_STREAM = 7;

    private final Function<Boolean, SslContext> contexts;
    private final Consumer<SSLSession> identify;
    private final boolean acceptsPlaintext;

    /** @param contexts by whether the peer says that it is a member */
    GrpcHandshake(Function<Boolean, SslContext> contexts, Consumer<SSLSession> identify, boolean acceptsPlaintext) {
        this.contexts = contexts;
        this.identify = identify;
        this.acceptsPlaintext = acceptsPlaintext;
    }

    void applyTo(NettyServerBuilder server) {
        server.protocolNegotiator(this)
                .handshakeTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .addTransportFilter(new ServerTransportFilter() {
                    @Override
                    public Attributes transportReady(Attributes attributes) {
                        SSLSession session = attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
                        if (session != null) {
                            identify.accept(session);
                        }
                        return attributes;
                    }
                });
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelInboundHandlerAdapter() {
            private boolean refused;
            private final ByteBuf bytes = Unpooled.buffer();

            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                ByteBuf received = (ByteBuf) message;
                bytes.writeBytes(received, refused ? 0 : received.readableBytes());
                received.release();
                boolean isTls = bytes.getByte(0) == TlsMaterial.HANDSHAKE_RECORD;
                if (refused || (isTls && !hasFirstRecord(bytes))) {
                    return;
                }
                if (isTls || acceptsPlaintext) {
                    ProtocolNegotiator chosen = isTls
                            ? InternalProtocolNegotiators.serverTls(contexts.apply(
                                    bytes.toString(StandardCharsets.ISO_8859_1).contains(TlsMaterial.MEMBER_PROTOCOL)))
                            : InternalProtocolNegotiators.serverPlaintext();
                    context.pipeline().replace(this, null, chosen.newHandler(grpc));
                    context.pipeline().fireUserEventTriggered(InternalProtocolNegotiationEvent.getDefault());
                    context.pipeline().fireChannelRead(bytes);
                    return;
                }
                refused = true;
                refuse(context);
            }
        };
    }

    private static boolean hasFirstRecord(ByteBuf bytes) {
        int content = bytes.readableBytes() - RECORD_HEADER_BYTES;
        return content >= 0
                && content >= Math.min(RECORD_BYTES_MAX, bytes.getUnsignedShort(RECORD_HEADER_BYTES - Short.BYTES));
    }

    /** Says why in HTTP/2. Closing at once, with unread input, would reset the connection and destroy that reply. */
    private static void refuse(ChannelHandlerContext context) {
        byte[] reason = FailureStatus.TLS_REQUIRED.getBytes(StandardCharsets.US_ASCII);
        ByteBuf frames = context.alloc().buffer();
        frames.writeMedium(0).writeByte(SETTINGS).writeByte(0).writeInt(0);
        frames.writeMedium(8 + reason.length).writeByte(GOAWAY).writeByte(0).writeInt(0);
        frames.writeInt(0).writeInt(REFUSED_STREAM).writeBytes(reason);
        var unused = context.writeAndFlush(frames);
        Runnable close = () -> {
            var unusedFuture = context.close();
        };
        var unusedTask = context.executor().schedule(close, LINGER_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public AsciiString scheme() {
        return AsciiString.of("https");
    }

    @Override
    public void close() {
        // It holds no resources.
    }
}
