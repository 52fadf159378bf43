package io.ringkv.etcd.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Stream;
import java.nio.charset.StandardCharsets;

/**
 * Writes the headers, the message and the trailers of a small successful reply as one buffer. Netty's encoder would
 * take six buffers, each with its promise, and queue them for flow control. The header blocks are constants, because
 * they do not use HPACK's dynamic table.
 */
final class WholeReply {
    /** Well below the frame size that every peer accepts. */
    static final int MESSAGE_BYTES_MAX = 8 << 10;

    private static final int FRAME_HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

    /** The static entry {@code :status: 200}, and a literal value for the static name {@code content-type}. */
    private static final byte[] HEADERS = "\210\017\020\020application/grpc".getBytes(StandardCharsets.ISO_8859_1);

    private static final byte[] TRAILERS = "\000\013grpc-status\001\060".getBytes(StandardCharsets.ISO_8859_1);

    private WholeReply() {}

    /**
     * Writes the reply and ends the stream, or returns false if that needs Netty's encoder: the client is still
     * sending, has no room for the reply, or has changed the size of its header table, which the next header block must
     * confirm.
     *
     * @param message with its gRPC prefix
     */
    static boolean write(Http2ConnectionHandler codec, ChannelHandlerContext context, int id, byte[] message)
            throws Http2Exception {
        Http2Stream stream = codec.connection().stream(id);
        Http2Stream connection = codec.connection().connectionStream();
        Http2RemoteFlowController windows = codec.encoder().flowController();
        if (stream == null
                || stream.state() != Http2Stream.State.HALF_CLOSED_REMOTE
                || stream.isResetSent()
                || Math.min(windows.windowSize(stream), windows.windowSize(connection)) < message.length
                || !context.channel().isWritable()
                || codec.encoder().configuration().headersConfiguration().maxHeaderTableSize()
                        != Http2CodecUtil.DEFAULT_HEADER_TABLE_SIZE) {
            return false;
        }
        windows.incrementWindowSize(connection, -message.length);
        ByteBuf frames =
                context.alloc().ioBuffer(3 * FRAME_HEADER_BYTES + HEADERS.length + message.length + TRAILERS.length);
        add(frames, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, id, HEADERS);
        add(frames, Http2FrameTypes.DATA, 0, id, message);
        add(frames, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS | Http2Flags.END_STREAM, id, TRAILERS);
        ChannelFuture written = context.write(frames);
        stream.headersSent(false);
        codec.closeStreamLocal(stream, written);
        return true;
    }

    private static void add(ByteBuf frames, int type, int flags, int id, byte[] payload) {
        frames.writeInt(payload.length << Byte.SIZE | type)
                .writeByte(flags)
                .writeInt(id)
                .writeBytes(payload);
    }
}
