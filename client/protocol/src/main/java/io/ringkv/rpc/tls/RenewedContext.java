package io.ringkv.rpc.tls;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSessionContext;

/** Gives each connection the latest client context. A gRPC channel keeps its context when it reconnects. */
public final class RenewedContext extends SslContext {
    private final Supplier<SslContext> latest;
    private final SslContext first;

    /** @param latest asked for each connection; its contexts differ only in their certificates */
    public RenewedContext(Supplier<SslContext> latest) {
        this.latest = latest;
        this.first = latest.get();
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
        return latest.get().newEngine(allocator);
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
        return latest.get().newEngine(allocator, host, port);
    }

    @Override
    public boolean isClient() {
        return true;
    }

    @Override
    public List<String> cipherSuites() {
        return first.cipherSuites();
    }

    @Override
    @SuppressWarnings("deprecation") // gRPC asks for it
    public io.netty.handler.ssl.ApplicationProtocolNegotiator applicationProtocolNegotiator() {
        return first.applicationProtocolNegotiator();
    }

    @Override
    public SSLSessionContext sessionContext() {
        return latest.get().sessionContext();
    }
}
