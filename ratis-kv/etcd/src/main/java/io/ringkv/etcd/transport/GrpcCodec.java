package io.ringkv.etcd.transport;

import com.google.common.base.Throwables;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.AbstractHttp2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.DefaultHttp2Connection;
import io.netty.handler.codec.http2.DefaultHttp2RemoteFlowController;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.handler.codec.http2.UniformStreamByteDistributor;
import io.ringkv.etcd.keyspace.RemoteKeyspace;
import java.io.IOException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Netty's HTTP/2 codec, with the graceful shutdown of RFC 9113, section 6.8: a GOAWAY that still admits every call, a
 * PING, and after its answer the final GOAWAY.
 *
 * <p>Invariant: a client that answers the PING in time gets a reply to every unary call that it has sent.
 */
final class GrpcCodec extends Http2ConnectionHandler {
    private static final Logger LOG = LoggerFactory.getLogger(GrpcCodec.class);
    private static final int STREAMS_MAX = 100_000;

    private static final long PING_TIMEOUT_MILLIS = 2_000;
    private static final long KEEP_ALIVE_SECONDS = 25;
    private static final long KEEP_ALIVE_PING = 1;

    /**
     * Most clients close first. If the server did, a frame that crosses would reset the socket, and could destroy the
     * last reply.
     */
    private static final long LINGER_MILLIS = 250;

    private enum State {
        SERVING,
        ANNOUNCED,
        DRAINING
    }

    private final Runnable endStreams;
    private State state = State.SERVING;
    private Runnable whenIdle = () -> {};

    private GrpcCodec(
            Http2ConnectionDecoder decoder,
            Http2ConnectionEncoder encoder,
            Http2Settings settings,
            Runnable endStreams) {
        super(decoder, encoder, settings);
        this.endStreams = endStreams;
    }

    /** @param endStreams ends the calls that a shutdown cannot wait for */
    static GrpcCodec create(Http2FrameListener listener, Runnable endStreams) {
        return new Builder(endStreams).build(listener);
    }

    /** Begins the shutdown. Further calls do not hurry it. */
    @Override
    public void close(ChannelHandlerContext context, ChannelPromise promise) {
        if (!context.channel().isActive() || !decoder().prefaceReceived()) {
            var unused = context.close(promise);
            return;
        }
        var unusedListener = context.channel().closeFuture().addListener(closed -> promise.trySuccess());
        if (state == State.SERVING) {
            state = State.ANNOUNCED;
            sendGoAway(context, Integer.MAX_VALUE);
            var unused = encoder().writePing(context, false, 0, context.newPromise());
            flush(context);
            later(context, PING_TIMEOUT_MILLIS, () -> drain(context));
        }
    }

    /** Proxies close a connection on which no bytes pass, and do not count TCP's keep-alive. */
    @Override
    public void handlerAdded(ChannelHandlerContext context) throws Exception {
        super.handlerAdded(context);
        Future<?> pings = context.executor()
                .scheduleWithFixedDelay(
                        () -> {
                            if (state == State.SERVING && context.channel().isWritable()) {
                                var unused = encoder().writePing(context, false, KEEP_ALIVE_PING, context.newPromise());
                                flush(context);
                            }
                        },
                        KEEP_ALIVE_SECONDS,
                        KEEP_ALIVE_SECONDS,
                        TimeUnit.SECONDS);
        var unused = context.channel().closeFuture().addListener(closed -> pings.cancel(false));
    }

    void pingAnswered(ChannelHandlerContext context, long data) {
        if (data != KEEP_ALIVE_PING) {
            drain(context);
        }
    }

    /** Takes the second step of a shutdown, if one has begun. */
    private void drain(ChannelHandlerContext context) {
        if (state == State.ANNOUNCED) {
            state = State.DRAINING;
            Runnable close = () -> {
                var unused = context.close();
            };
            whenIdle = () -> later(context, LINGER_MILLIS, close);
            later(context, RemoteKeyspace.TIMEOUT.toMillis(), close);
            sendGoAway(context, connection().remote().lastStreamCreated());
            endStreams.run();
            flush(context);
            streamClosed();
        }
    }

    void streamClosed() {
        if (connection().numActiveStreams() == 0) {
            whenIdle.run();
        }
    }

    private void sendGoAway(ChannelHandlerContext context, int lastStream) {
        var unused =
                goAway(context, lastStream, Http2Error.NO_ERROR.code(), Unpooled.EMPTY_BUFFER, context.newPromise());
    }

    private static void later(ChannelHandlerContext context, long millis, Runnable task) {
        Future<?> timer = context.executor().schedule(task, millis, TimeUnit.MILLISECONDS);
        var unused = context.channel().closeFuture().addListener(closed -> timer.cancel(false));
    }

    /** A reset fails the queued writes of its stream, and must not be answered with another. */
    @Override
    protected void onStreamError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, Http2Exception.StreamException error) {
        Http2Stream stream = connection().stream(error.streamId());
        if (!outbound || (stream != null && stream.state() != Http2Stream.State.CLOSED)) {
            super.onStreamError(context, outbound, cause, error);
        }
    }

    /** Logs the server's own faults. Those of a client or the network could flood the log. */
    @Override
    protected void onConnectionError(
            ChannelHandlerContext context, boolean outbound, Throwable cause, @Nullable Http2Exception error) {
        if ((error == null || error.error() == Http2Error.INTERNAL_ERROR)
                && !(Throwables.getRootCause(cause) instanceof IOException)
                && !connection().goAwaySent()) {
            LOG.warn("event=etcd-connection-failed client={}", context.channel().remoteAddress(), cause);
        }
        super.onConnectionError(context, outbound, cause, error);
    }

    private static final class Builder extends AbstractHttp2ConnectionHandlerBuilder<GrpcCodec, Builder> {
        private final Runnable endStreams;

        Builder(Runnable endStreams) {
            this.endStreams = endStreams;
        }

        GrpcCodec build(Http2FrameListener listener) {
            // gRPC has no priorities, and Netty's default distributor can fail the connection when a stream with queued
            // data is reset.
            Http2Connection connection = new DefaultHttp2Connection(true);
            UniformStreamByteDistributor distributor = new UniformStreamByteDistributor(connection);
            distributor.minAllocationChunk(Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
            connection.remote().flowController(new DefaultHttp2RemoteFlowController(connection, distributor));
            connection(connection);
            // Clients cancel thousands of watches at once. A cancelled call keeps its memory until its work has ended.
            decoderEnforceMaxRstFramesPerWindow(0, 0);
            encoderEnforceMaxRstFramesPerWindow(0, 0);
            initialSettings(Http2Settings.defaultSettings().maxConcurrentStreams(STREAMS_MAX));
            frameListener(listener);
            return build();
        }

        @Override
        protected GrpcCodec build(
                Http2ConnectionDecoder decoder, Http2ConnectionEncoder encoder, Http2Settings settings) {
            return new GrpcCodec(decoder, encoder, settings, endStreams);
        }
    }
}
