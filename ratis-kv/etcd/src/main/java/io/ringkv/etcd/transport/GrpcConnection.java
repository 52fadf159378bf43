package io.ringkv.etcd.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2EventAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.gateway.net.GatewayConnection;
import io.ringkv.gateway.net.PortConnections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Serves gRPC on a connection with Netty's HTTP/2 codec. grpc-java's server can neither share a port with HTTP/1.1 nor account for
 * the memory of partial requests and unread replies.
 */
final class GrpcConnection extends Http2EventAdapter {
    private static final int STREAMS_MAX = 100_000;
    private static final int STREAM_WINDOW_BYTES = 1 << 20;
    private static final int CONNECTION_WINDOW_BYTES = 4 << 20;
    private static final long SHUTDOWN_MILLIS = 500;
    private static final int CALLS_PER_FLUSH = 16;

    private final EtcdConnection client;
    private final Methods methods;
    private final Executor worker;
    private final Channel channel;
    private final Http2ConnectionHandler codec;
    private final Map<Integer, GrpcStream> streams = new HashMap<>();
    private boolean isFlushScheduled;
    private int unflushedCalls;
    private boolean hasWindow;
    private int idleSeconds;

    GrpcConnection(Channel channel, EtcdConnection client, Methods methods, Executor worker) {
        this.channel = channel;
        this.client = client;
        this.methods = methods;
        this.worker = worker;
        this.codec = new CodecBuilder().build(this);
        codec.connection().addListener(this);
        Future<?> ticks = channel.eventLoop().scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
        var unused = channel.closeFuture().addListener(closed -> ticks.cancel(false));
    }

    private void tick() {
        List.copyOf(streams.values()).forEach(GrpcStream::tick);
        idleSeconds = streams.isEmpty() ? idleSeconds + 1 : 0;
        if (idleSeconds > GatewayConnection.ARRIVAL_SECONDS
                && (!hasWindow || PortConnections.hasDeletedUser(channel))) {
            var unused = channel.close();
        }
    }

    Http2ConnectionHandler codec() {
        return codec;
    }

    /**
     * Must be called before the first reply of a call. Flushes after every few calls, so that the client can work on their replies
     * while the rest of a burst is encoded.
     */
    void beginReply() {
        if (++unflushedCalls > CALLS_PER_FLUSH) {
            unflushedCalls = 1;
            channel.flush();
        }
    }

    /** Flushes in a later task of the event loop, so that replies that are ready together leave in one write. */
    void flushSoon() {
        if (!isFlushScheduled) {
            isFlushScheduled = true;
            channel.eventLoop().execute(() -> {
                isFlushScheduled = false;
                unflushedCalls = 0;
                channel.flush();
            });
        }
    }

    @Override
    public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings) throws Http2Exception {
        if (!hasWindow) {
            hasWindow = true;
            codec.decoder()
                    .flowController()
                    .incrementWindowSize(codec.connection().connectionStream(), CONNECTION_WINDOW_BYTES);
        }
    }

    @Override
    public void onHeadersRead(
            ChannelHandlerContext context,
            int id,
            Http2Headers headers,
            int dependency,
            short weight,
            boolean exclusive,
            int padding,
            boolean isLast) {
        GrpcStream stream = streams.get(id);
        if (stream == null) {
            stream = new GrpcStream(this, context, id, new ReplyEncoder(worker, channel));
            streams.put(id, stream);
            stream.start(client, methods, headers);
        }
        stream.read(Unpooled.EMPTY_BUFFER, isLast);
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean isLast) {
        int bytes = data.readableBytes() + padding;
        GrpcStream stream = streams.get(id);
        if (stream != null) {
            stream.read(data, isLast);
        }
        return bytes;
    }

    @Override
    public void onStreamClosed(Http2Stream closed) {
        GrpcStream stream = streams.remove(closed.id());
        if (stream != null) {
            stream.close();
        }
    }

    private static final class CodecBuilder
            extends AbstractHttp2ConnectionHandlerBuilder<Http2ConnectionHandler, CodecBuilder> {
        Http2ConnectionHandler build(Http2FrameListener listener) {
            // Clients cancel thousands of watches at once. A cancelled call keeps its memory until its work has ended.
            decoderEnforceMaxRstFramesPerWindow(0, 0);
            encoderEnforceMaxRstFramesPerWindow(0, 0);
            initialSettings(Http2Settings.defaultSettings()
                    .maxConcurrentStreams(STREAMS_MAX)
                    .initialWindowSize(STREAM_WINDOW_BYTES));
            gracefulShutdownTimeoutMillis(SHUTDOWN_MILLIS);
            frameListener(listener);
            return build();
        }

        @Override
        protected Http2ConnectionHandler build(
                Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
            return new Http2ConnectionHandler(decoder, encoder, settings) {};
        }
    }
}
