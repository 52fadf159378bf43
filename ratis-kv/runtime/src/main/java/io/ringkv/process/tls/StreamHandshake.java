package io.ringkv.process.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.process.timeout.PeerTimeout;
import io.ringkv.rpc.tls.TlsMaterial;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Begins one connection of the gateway with TLS or plaintext, depending on its first byte. */
final class StreamHandshake extends ChannelInboundHandlerAdapter {
    private static final long TIMEOUT_MILLIS = 20_000;

    private final SslContext sslContext;
    private final Consumer<SSLSession> identify;
    private final boolean acceptsPlaintext;
    private final Consumer<RingKvException> refuse;
    private @Nullable SslHandler encryption;
    private @Nullable Future<?> timeout;

    StreamHandshake(
            SslContext sslContext,
            Consumer<SSLSession> identify,
            boolean acceptsPlaintext,
            Consumer<RingKvException> refuse) {
        this.sslContext = sslContext;
        this.identify = identify;
        this.acceptsPlaintext = acceptsPlaintext;
        this.refuse = refuse;
    }

    void addTo(Channel connection, boolean speaksFirst) {
        if (speaksFirst && acceptsPlaintext) {
            return;
        }
        connection.pipeline().addFirst(this);
        if (speaksFirst) {
            encrypt(connection);
        } else if (!acceptsPlaintext) {
            startTimeout(connection);
        }
    }

    private void startTimeout(Channel connection) {
        timeout = PeerTimeout.start(connection.eventLoop(), TIMEOUT_MILLIS, () -> {
            var unused = connection.close();
        });
    }

    private void encrypt(Channel connection) {
        encryption = sslContext.newHandler(connection.alloc());
        // Netty's own timeout would count a pause of this process.
        encryption.setHandshakeTimeoutMillis(0);
        startTimeout(connection);
        connection.pipeline().addFirst(encryption);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (encryption != null) {
            context.fireChannelRead(message);
            return;
        }
        cancelTimeout();
        ByteBuf bytes = (ByteBuf) message;
        if (bytes.getByte(bytes.readerIndex()) == TlsMaterial.HANDSHAKE_RECORD) {
            encrypt(context.channel());
        } else {
            context.pipeline().remove(this);
            if (!acceptsPlaintext) {
                refuse.accept(RingKvException.builder(ErrorCode.TLS_REQUIRED)
                        .sentence("This port requires TLS")
                        .advice("Use https://, or the client's option for TLS")
                        .build());
            }
        }
        context.pipeline().fireChannelRead(bytes);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (encryption != null && event instanceof SslHandshakeCompletionEvent handshake && handshake.isSuccess()) {
            identify.accept(encryption.engine().getSession());
            cancelTimeout();
        }
        context.fireUserEventTriggered(event);
    }

    /** A failed handshake is an I/O error, not a bug. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        context.fireExceptionCaught(
                failure instanceof DecoderException && failure.getCause() instanceof SSLException cause
                        ? cause
                        : failure);
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        cancelTimeout();
    }

    private void cancelTimeout() {
        if (timeout != null) {
            timeout.cancel(false);
        }
    }
}
