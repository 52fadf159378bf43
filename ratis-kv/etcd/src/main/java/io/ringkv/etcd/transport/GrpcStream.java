package io.ringkv.etcd.transport;

import com.google.common.net.PercentEscaper;
import com.google.protobuf.Message;
import com.ibm.etcd.api.RangeResponse;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import io.ringkv.gateway.net.GatewayConnection;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One gRPC call: its framing, its trailers, and the timeouts for a client that stops sending or reading. */
final class GrpcStream implements EtcdCall.Transport {
    private static final int PREFIX_BYTES = 5;

    /** The rest of a longer request stays in the client until the call has its turn. */
    private static final int WINDOW_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

    /** A reply is written in pieces, so that a client that takes it slowly is seen to make progress. */
    private static final int PIECE_BYTES = 256 << 10;

    /** A client that sends calls without reading their refusals loses its connection at this backlog. */
    private static final int BACKLOG_BYTES_MAX = 4 << 20;

    private static final AsciiString TOKEN = AsciiString.cached("token");
    private static final AsciiString AUTHORIZATION = AsciiString.cached("authorization");
    private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final Http2Headers HEADERS = ReadOnlyHttp2Headers.serverHeaders(
            true, AsciiString.cached("200"), GrpcHeaders.CONTENT_TYPE, GrpcHeaders.GRPC);
    private static final Http2Headers SUCCESS = ReadOnlyHttp2Headers.trailers(true, STATUS, AsciiString.cached("0"));
    private static final PercentEscaper MESSAGE_ESCAPER = new PercentEscaper(" !\"'(),-./:;=_", false);

    private final GrpcTraffic traffic;
    private final ChannelHandlerContext context;
    private final int id;
    private final ReplyEncoder replies;
    private @Nullable EtcdCall call;
    private Runnable leaveRefusals = () -> {};

    /** The beginning of a request whose rest has not arrived. */
    private ByteBuf partial = Unpooled.EMPTY_BUFFER;

    private int heldPartialBytes;

    /** Set for a request that exceeds the window; completes when it has its memory. */
    private @Nullable CompletableFuture<?> turn;

    /** The small reply of a unary call, which waits for the status that follows at once. */
    private byte @Nullable [] lastReply;

    private boolean isUnary;
    private @Nullable ProtobufOutline parts;
    private HttpResponseStatus httpStatus = HttpResponseStatus.OK;
    private boolean namesCompression;
    private boolean awaitsRequest;
    private boolean hasHeaders;

    private boolean isClosed;
    private int unsentPieces;
    private int arrivalSeconds;
    private int stallSeconds;

    GrpcStream(GrpcTraffic traffic, ChannelHandlerContext context, int id, ReplyEncoder replies) {
        this.traffic = traffic;
        this.context = context;
        this.id = id;
        this.replies = replies;
    }

    void start(EtcdConnection client, Methods methods, Http2Headers headers) {
        Duration timeout = null;
        try {
            httpStatus = GrpcHeaders.httpStatus(headers);
            if (!httpStatus.equals(HttpResponseStatus.OK)) {
                throw EtcdError.other(Status.INVALID_ARGUMENT, "HTTP/2 carries only gRPC; send JSON over HTTP/1.1");
            }
            timeout = GrpcHeaders.timeout(headers);
            String path = String.valueOf(headers.path());
            EtcdCall.Route route = methods.ofGrpc(path);
            Method method = route.method();
            namesCompression = GrpcHeaders.namesCompression(headers);
            if (method.takesOneRequest() && !traffic.admit(id, timeout, path.startsWith("/etcdserverpb.KV/"))) {
                Status status = EtcdError.TOO_MANY_REQUESTS.status();
                client.countRefusal(method, status);
                leaveRefusals = client.refuseForBacklog(Objects.requireNonNull(timeout), () -> refuse(status));
                return;
            }
            awaitsRequest = method.takesOneRequest();
            isUnary = method.shape() == Method.Shape.UNARY;
            call = EtcdCall.start(
                    client,
                    route,
                    headers.get(TOKEN, headers.get(AUTHORIZATION, "")).toString(),
                    headers.contains(HAS_LEADER, "true"),
                    this);
            if (timeout != null) {
                call.endAfter(timeout);
            }
        } catch (RuntimeException refusal) {
            Status status = EtcdError.statusOf(refusal);
            awaitsRequest = false;
            leaveRefusals = client.refuseAtStart(timeout, () -> refuse(status));
        }
    }

    private void refuse(Status status) {
        if (isClosed) {
            return;
        }
        end(status);
        if (context.channel().bytesBeforeWritable() > BACKLOG_BYTES_MAX) {
            var unused = context.close();
        }
    }

    void read(ByteBuf data, boolean isLast) {
        EtcdCall open = call;
        if (open == null || open.hasEnded()) {
            return;
        }
        try {

            open.release(heldPartialBytes);
            heldPartialBytes = 0;
            ByteBuf input = partial.isReadable() ? partial.writeBytes(data) : data;
            int before = input.readableBytes();
            deliver(open, input);
            if (!input.isReadable() || open.hasEnded()) {
                partial = Unpooled.EMPTY_BUFFER;
            } else {
                partial = partial.isReadable() && input.readableBytes() == before
                        ? partial
                        : Unpooled.buffer(input.readableBytes()).writeBytes(input);
                holdPartial(open);
            }
            if (isLast && partial.isReadable()) {
                throw EtcdError.malformed("the input ends in the middle of a request");
            } else if (isLast) {
                open.endInput();
            }
        } catch (StatusRuntimeException refusal) {
            partial = Unpooled.EMPTY_BUFFER;
            open.fail(refusal);
        }
    }

    private void holdPartial(EtcdCall open) {
        int length = partial.readableBytes() < PREFIX_BYTES ? 0 : partial.getInt(partial.readerIndex() + 1);
        if (turn == null && awaitsRequest && PREFIX_BYTES + length > WINDOW_BYTES) {
            long bytes = 2L * length + WINDOW_BYTES;
            changeWindow(-WINDOW_BYTES);
            turn = open.queueForTurn(bytes, WINDOW_BYTES).whenComplete((granted, failure) -> {
                if (failure != null) {
                    open.fail(failure);
                } else {
                    open.prepay(bytes);
                    changeWindow(length + WINDOW_BYTES);
                    traffic.flushSoon();
                }
            });
        }
        if (turn == null || !turn.isDone() || !awaitsRequest) {
            open.hold(partial.capacity());
            heldPartialBytes = partial.capacity();
        }
    }

    /**
     * A stream whose window has the size 0 gets no further updates, while the other streams of its connection go on.
     */
    private void changeWindow(int bytes) {
        Http2ConnectionHandler codec = traffic.codec;
        try {
            codec.decoder().flowController().incrementWindowSize(codec.connection().stream(id), bytes);
        } catch (Http2Exception e) {
            codec.onError(context, true, e);
        }
    }

    private void deliver(EtcdCall open, ByteBuf input) {
        while (input.readableBytes() >= PREFIX_BYTES) {
            if (input.getByte(input.readerIndex()) != 0) {
                throw namesCompression
                        ? EtcdError.other(Status.UNIMPLEMENTED, "compressed requests are not supported")
                        : EtcdError.malformed("it is marked as compressed, but the call has no grpc-encoding");
            }
            long length = input.getUnsignedInt(input.readerIndex() + 1);
            EtcdError.TOO_LARGE.throwIf(length > open.requestBytesMax());
            if (input.readableBytes() < PREFIX_BYTES + length) {
                return;
            }
            byte[] request = new byte[(int) length];
            input.skipBytes(PREFIX_BYTES).readBytes(request);
            awaitsRequest = false;
            arrivalSeconds = 0;
            open.receive(request);
        }
    }

    @Override
    public void send(Message reply, Runnable sent) {
        if (isUnary && reply.getSerializedSize() <= WholeReply.MESSAGE_BYTES_MAX) {
            // A unary call keeps its memory until its stream is closed.
            lastReply = frame(reply);
            sent.run();
        } else {
            replies.encode(reply, GrpcStream::frame, frame -> write(frame, sent));
        }
    }

    @Override
    public void sendPart(Message outline, RangeResponse keys, boolean beginsGap, Runnable sent) {
        ProtobufOutline open = parts == null ? new ProtobufOutline(outline, GrpcStream::prefix) : parts;
        parts = open;
        replies.encode(keys, part -> open.part(keys, beginsGap), bytes -> write(bytes, sent));
    }

    @Override
    public long copies() {
        return 2;
    }

    private static byte[] prefix(long messageBytes) {
        return ByteBuffer.allocate(PREFIX_BYTES).putInt(1, (int) messageBytes).array();
    }

    private static byte[] frame(Message reply) {
        return ProtobufOutline.encode(PREFIX_BYTES + reply.getSerializedSize(), out -> {
            out.writeRawBytes(prefix(reply.getSerializedSize()));
            reply.writeTo(out);
        });
    }

    private void write(byte[] frame, Runnable sent) {
        if (!hasHeaders) {
            traffic.beginReply(id);
        }
        if (isClosed) {
            return;
        }
        Http2ConnectionEncoder encoder = traffic.codec.encoder();
        if (!hasHeaders) {
            hasHeaders = true;
            var unused = encoder.writeHeaders(context, id, HEADERS, 0, false, context.newPromise());
        }
        for (int at = 0; at < frame.length; at += PIECE_BYTES) {
            boolean isLast = frame.length - at <= PIECE_BYTES;
            unsentPieces++;
            var unused = encoder.writeData(
                            context,
                            id,
                            Unpooled.wrappedBuffer(frame, at, isLast ? frame.length - at : PIECE_BYTES),
                            0,
                            false,
                            context.newPromise())
                    .addListener(written -> {
                        unsentPieces--;
                        stallSeconds = 0;
                        if (isLast) {
                            sent.run();
                        }
                    });
        }
        traffic.flushSoon();
    }

    @Override
    public void end(Status status) {
        byte[] reply = lastReply;
        if (reply != null) {
            lastReply = null;
            if (status.isOk() && writeWhole(reply)) {
                return;
            }
            write(reply, () -> {});
        }
        replies.afterReplies(() -> {
            if (parts != null && status.isOk()) {
                write(parts.end(), () -> {});
            }
            if (!isClosed) {
                // If the client is still sending, the reset tells it to stop.
                var unused = traffic.codec
                        .encoder()
                        .writeHeaders(context, id, trailers(status), 0, true, context.newPromise())
                        .addListener(written -> context.executor().execute(() -> reset(Http2Error.NO_ERROR)));
                traffic.flushSoon();
            }
        });
    }

    private boolean writeWhole(byte[] reply) {
        traffic.beginReply(id);
        try {
            if (!WholeReply.write(traffic.codec, context, id, reply)) {
                return false;
            }
            // The stream closes when the reply has left.
            unsentPieces++;
            traffic.flushSoon();
        } catch (Http2Exception e) {
            traffic.codec.onError(context, true, e);
        }
        return true;
    }

    private Http2Headers trailers(Status status) {
        if (hasHeaders && status.isOk()) {
            return SUCCESS;
        }
        Http2Headers trailers = hasHeaders
                ? new DefaultHttp2Headers()
                : new DefaultHttp2Headers().add(HEADERS).status(httpStatus.codeAsText());
        if (namesCompression) {
            trailers.add("grpc-accept-encoding", "identity");
        }
        return trailers.addInt(STATUS, status.getCode().value())
                .add("grpc-message", MESSAGE_ESCAPER.escape(Objects.requireNonNullElse(status.getDescription(), "")));
    }

    private void reset(Http2Error reason) {
        if (!isClosed) {
            var unused = traffic.codec.resetStream(context, id, reason.code(), context.newPromise());
            traffic.flushSoon();
        }
    }

    /** Ends the call if its request arrives too slowly or its client reads no reply. Must be called once a second. */
    void tick(boolean isConnectionBusy) {
        boolean awaitsTurn = turn != null && !turn.isDone();
        arrivalSeconds += !isConnectionBusy && !awaitsTurn && (awaitsRequest || partial.isReadable()) ? 1 : 0;
        stallSeconds += unsentPieces > 0 ? 1 : 0;
        if (stallSeconds > GatewayConnection.STALL_SECONDS + 1) {
            // Not even the reset could be sent.
            var unused = context.close();
        } else if (stallSeconds > GatewayConnection.STALL_SECONDS) {
            // Trailers would queue behind the replies. Clients report this reset as RESOURCE_EXHAUSTED.
            reset(Http2Error.ENHANCE_YOUR_CALM);
        } else if (arrivalSeconds > GatewayConnection.ARRIVAL_SECONDS && call != null) {
            call.fail(EtcdError.other(
                    Status.DEADLINE_EXCEEDED,
                    "the request did not arrive completely within " + GatewayConnection.ARRIVAL_SECONDS + " s"));
        }
    }

    void watchDeadline() {
        if (call != null) {
            call.watchDeadline();
        }
    }

    void stop() {
        if (call != null) {
            call.stop();
        }
    }

    void close() {
        isClosed = true;
        leaveRefusals.run();
        if (call != null) {
            call.close();
        }
    }
}
