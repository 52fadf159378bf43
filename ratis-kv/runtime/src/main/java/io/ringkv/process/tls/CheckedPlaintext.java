package io.ringkv.process.tls;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator.ProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerAdapter;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AsciiString;
import java.util.function.Predicate;

/** Begins each connection of a gRPC port in plaintext, or closes it unread if it is not admitted. */
final class CheckedPlaintext implements ProtocolNegotiator {
    private final ProtocolNegotiator plaintext = InternalProtocolNegotiators.serverPlaintext();
    private final Predicate<Channel> admits;

    CheckedPlaintext(Predicate<Channel> admits) {
        this.admits = admits;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
        return new ChannelHandlerAdapter() {
            @Override
            public void handlerAdded(ChannelHandlerContext context) {
                if (admits.test(context.channel())) {
                    context.pipeline().replace(this, null, plaintext.newHandler(grpc));
                } else {
                    var unused = context.close();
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
