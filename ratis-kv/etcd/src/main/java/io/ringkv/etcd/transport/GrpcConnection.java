package io.ringkv.etcd.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2EventAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import io.ringkv.common.time.Deadline;
import io.ringkv.common.time.NanoClock;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.gateway.net.GatewayConnection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * Serves gRPC on a connection with Netty's HTTP/2 codec. grpc-java's server can neither share a port with HTTP/1.1 nor
 * account for the memory of partial requests and unread replies.
 */
final class GrpcConnection extends Http2EventAdapter {

    /** Ticks are a second apart. After a longer gap, the event loop was too busy to read and write for its clients. */
    private static final long LATE_TICK_MILLIS = 1_250;

    /** While this much arrives in a second, an incomplete request may only be waiting for the server to read it. */
    private static final int BUSY_BYTES = 16 << 10;

    private final EtcdConnection client;
    private final Methods methods;
    private final Executor worker;
    private final Channel channel;
    private final NanoClock clock;
    private final GrpcCodec codec;
    private final ReceiveWindow window;
    private final GrpcTraffic traffic;
    private final Map<Integer, GrpcStream> streams = new HashMap<>();
    private int idleSeconds;
    private long bytesSinceTick;
    private Deadline nextTick;

    GrpcConnection(Channel channel, EtcdConnection client, Methods methods, Executor worker) {
        this.channel = channel;
        this.client = client;
        this.methods = methods;
        this.worker = worker;
        this.clock = channel.eventLoop().ticker()::nanoTime;
        this.nextTick = Deadline.afterMillis(clock, LATE_TICK_MILLIS);
        this.codec = GrpcCodec.create(this, () -> List.copyOf(streams.values()).forEach(GrpcStream::stop));
        this.traffic = new GrpcTraffic(
                channel, codec, clock, client.server().admission().pressure());
        this.window = new ReceiveWindow(clock.nanos());
        codec.connection().addListener(this);
        Future<?> ticks = channel.eventLoop().scheduleWithFixedDelay(this::tick, 1, 1, TimeUnit.SECONDS);
        var unused = channel.closeFuture().addListener(closed -> ticks.cancel(false));
    }

    /** Counts a second towards the client's timeouts, unless the delay may be the server's own. */
    private void tick() {
        boolean isLate = nextTick.isExpired(clock);
        boolean isBusy = bytesSinceTick >= BUSY_BYTES;
        nextTick = Deadline.afterMillis(clock, LATE_TICK_MILLIS);
        bytesSinceTick = 0;
        streams.values().forEach(GrpcStream::watchDeadline);
        if (isLate) {
            return;
        }
        List.copyOf(streams.values()).forEach(stream -> stream.tick(isBusy));
        idleSeconds = streams.isEmpty() ? idleSeconds + 1 : 0;
        if (idleSeconds > GatewayConnection.ARRIVAL_SECONDS
                && (!codec.decoder().prefaceReceived() || GatewayConnection.hasDeletedUser(channel))) {
            var unused = channel.close();
        }
    }

    Http2ConnectionHandler codec() {
        return codec;
    }

    @Override
    public void onPingAckRead(ChannelHandlerContext context, long data) {
        codec.pingAnswered(context, data);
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
            stream = new GrpcStream(traffic, context, id, new ReplyEncoder(worker, channel));
            streams.put(id, stream);
            stream.start(client, methods, headers);
        }
        stream.read(Unpooled.EMPTY_BUFFER, isLast);
    }

    @Override
    public int onDataRead(ChannelHandlerContext context, int id, ByteBuf data, int padding, boolean isLast)
            throws Http2Exception {
        int bytes = data.readableBytes() + padding;
        bytesSinceTick += bytes;
        traffic.beginRequest(id);
        int growth = window.read(bytes, clock.nanos());
        if (growth != 0) {
            codec.decoder()
                    .flowController()
                    .incrementWindowSize(codec.connection().connectionStream(), growth);
        }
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
        traffic.end(closed.id());
        codec.streamClosed();
    }
}
