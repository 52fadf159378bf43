package io.ringkv.etcd.transport;

import com.google.common.net.PercentEscaper;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.ReadOnlyHttp2Headers;
import io.netty.util.AsciiString;
import io.ringkv.etcd.api.Methods;
import io.ringkv.etcd.call.EtcdCall;
import io.ringkv.etcd.call.EtcdConnection;
import io.ringkv.etcd.call.EtcdError;
import io.ringkv.etcd.call.Method;
import io.ringkv.gateway.net.GatewayConnection;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** One gRPC call: its framing, its trailers, and the timeouts for a client that stops sending or reading. */
final class GrpcStream implements EtcdCall.Transport {
    private static final int PREFIX_BYTES = 5;

    /** A reply is written in pieces, so that a client that takes it slowly is seen to make progress. */
    private static final int PIECE_BYTES = 256 << 10;

    /** A client that sends calls without reading their refusals loses its connection at this backlog. */
    private static final int BACKLOG_BYTES_MAX = 4 << 20;

    private static final AsciiString CONTENT_TYPE = AsciiString.cached("content-type");
    private static final AsciiString GRPC = AsciiString.cached("application/grpc");
    private static final AsciiString TOKEN = AsciiString.cached("token");
    private static final AsciiString AUTHORIZATION = AsciiString.cached("authorization");
    private static final AsciiString HAS_LEADER = AsciiString.cached("hasleader");
    private static final AsciiString STATUS = AsciiString.cached("grpc-status");
    private static final Http2Headers HEADERS =
            ReadOnlyHttp2Headers.serverHeaders(true, AsciiString.cached("200"), CONTENT_TYPE, GRPC);
    private static final Http2Headers SUCCESS = ReadOnlyHttp2Headers.trailers(true, STATUS, AsciiString.cached("0"));
    private static final PercentEscaper MESSAGE_ESCAPER = new PercentEscaper(" !\"'(),-./:;=_", false);

    private final GrpcConnection connection;
    private final ChannelHandlerContext context;
    private final int id;
    private final ReplyEncoder replies;
    private @Nullable EtcdCall call;

    /** The beginning of a request whose rest has not arrived. */
    private ByteBuf partial = Unpooled.EMPTY_BUFFER;

    private boolean awaitsRequest;
    private boolean hasHeaders;
    private boolean isClosed;
    private int unsentPieces;
    private int arrivalSeconds;
    private int stallSeconds;

    GrpcStream(GrpcConnection connection, ChannelHandlerContext context, int id, ReplyEncoder replies) {
        this.connection = connection;
        this.context = context;
        this.id = id;
        this.replies = replies;
    }

    void start(EtcdConnection client, Methods methods, Http2Headers headers) {
        try {
            if (!AsciiString.of(headers.get(CONTENT_TYPE, "")).startsWith(GRPC)) {
                throw EtcdError.other(Status.INVALID_ARGUMENT, "HTTP/2 carries only gRPC; send JSON over HTTP/1.1");
            }
            Method method = methods.ofGrpc(String.valueOf(headers.path()));
            awaitsRequest = method.shape() == Method.Shape.UNARY;
            call = client.start(
                    method,
                    headers.get(TOKEN, headers.get(AUTHORIZATION, "")).toString(),
                    headers.contains(HAS_LEADER, "true"),
                    this);
        } catch (RuntimeException refusal) {
            end(EtcdError.statusOf(refusal));
            if (context.channel().bytesBeforeWritable() > BACKLOG_BYTES_MAX) {
                var unused = context.close();
            }
        }
    }

    void read(ByteBuf data, boolean isLast) {
        EtcdCall open = call;
        if (open == null || open.hasEnded()) {
            return;
        }
        try {
            open.release(partial.capacity());
            ByteBuf input = partial.isReadable() ? partial.writeBytes(data) : data;
            int before = input.readableBytes();
            deliver(open, input);
            if (!input.isReadable() || open.hasEnded()) {
                partial = Unpooled.EMPTY_BUFFER;
            } else {
                partial = partial.isReadable() && input.readableBytes() == before
                        ? partial
                        : Unpooled.buffer(input.readableBytes()).writeBytes(input);
                open.hold(partial.capacity());
            }
            if (isLast && partial.isReadable()) {
                throw EtcdError.other(Status.INVALID_ARGUMENT, "the input ends in the middle of a request");
            } else if (isLast) {
                open.endInput();
            }
        } catch (StatusRuntimeException refusal) {
            partial = Unpooled.EMPTY_BUFFER;
            open.fail(refusal);
        }
    }

    private void deliver(EtcdCall open, ByteBuf input) {
        while (input.readableBytes() >= PREFIX_BYTES) {
            if (input.getByte(input.readerIndex()) != 0) {
                throw EtcdError.other(Status.UNIMPLEMENTED, "compressed requests are not supported");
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
        replies.encode(reply, GrpcStream::frame, frame -> write(frame, sent));
    }

    @Override
    public long copies() {
        return 2;
    }

    private static byte[] frame(Message reply) {
        int size = reply.getSerializedSize();
        byte[] frame = ByteBuffer.allocate(PREFIX_BYTES + size).putInt(1, size).array();
        try {
            reply.writeTo(CodedOutputStream.newInstance(frame, PREFIX_BYTES, size));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return frame;
    }

    private void write(byte[] frame, Runnable sent) {
        if (!hasHeaders) {
            connection.beginReply();
        }
        if (isClosed) {
            return;
        }
        Http2ConnectionEncoder encoder = connection.codec().encoder();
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
        connection.flushSoon();
    }

    @Override
    public void end(Status status) {
        replies.afterReplies(() -> {
            if (!isClosed) {
                // If the client is still sending, the reset tells it to stop.
                var unused = connection
                        .codec()
                        .encoder()
                        .writeHeaders(context, id, trailers(status), 0, true, context.newPromise())
                        .addListener(written -> context.executor().execute(() -> reset(Http2Error.NO_ERROR)));
                connection.flushSoon();
            }
        });
    }

    private Http2Headers trailers(Status status) {
        if (hasHeaders && status.isOk()) {
            return SUCCESS;
        }
        Http2Headers trailers = hasHeaders ? new DefaultHttp2Headers() : new DefaultHttp2Headers().add(HEADERS);
        return trailers.addInt(STATUS, status.getCode().value())
                .add("grpc-message", MESSAGE_ESCAPER.escape(Objects.requireNonNullElse(status.getDescription(), "")));
    }

    private void reset(Http2Error reason) {
        if (!isClosed) {
            var unused = connection.codec().resetStream(context, id, reason.code(), context.newPromise());
            connection.flushSoon();
        }
    }

    /** Ends the call if its request arrives too slowly or its client reads no reply. Must be called once a second. */
    void tick() {
        arrivalSeconds += awaitsRequest || partial.isReadable() ? 1 : 0;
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

    void close() {
        isClosed = true;
        if (call != null) {
            call.close();
        }
    }
}
