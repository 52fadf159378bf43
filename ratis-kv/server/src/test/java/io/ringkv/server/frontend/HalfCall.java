package io.ringkv.server.frontend;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/**
 * A call whose message has begun and does not go on: HTTP/2 by hand, because no client library sends half a message. Of
 * what the server says only the end of the call is understood.
 */
final class HalfCall implements AutoCloseable {
    private static final int WAIT_MILLIS = 20_000;
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int RST_STREAM = 3;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;
    private static final int FRAME_BYTES_MAX = 16_384;
    private static final int MESSAGE_HEADER_BYTES = 5;

    private final Socket socket;
    private final DataOutputStream out;
    private final DataInputStream in;

    /**
     * Opens a connection and a call on it.
     *
     * @param method such as {@code ringkv.v1.Kv/Execute}
     * @param announced length of the message according to its header
     * @param sent bytes of it that follow, fewer than that
     */
    HalfCall(int port, String method, int announced, int sent) throws IOException {
        socket = new Socket(InetAddress.getByName("localhost"), port);
        socket.setSoTimeout(WAIT_MILLIS);
        out = new DataOutputStream(socket.getOutputStream());
        in = new DataInputStream(socket.getInputStream());
        out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        frame(SETTINGS, 0, 0, new byte[0]);
        ByteArrayOutputStream headers = new ByteArrayOutputStream();
        header(headers, ":method", "POST");
        header(headers, ":scheme", "http");
        header(headers, ":path", "/" + method);
        header(headers, ":authority", "localhost");
        header(headers, "te", "trailers");
        header(headers, "content-type", "application/grpc");
        frame(HEADERS, END_HEADERS, 1, headers.toByteArray());
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        new DataOutputStream(message).writeByte(0);
        new DataOutputStream(message).writeInt(announced);
        message.write(new byte[sent]);
        byte[] bytes = message.toByteArray();
        for (int from = 0; from < MESSAGE_HEADER_BYTES + sent; from += FRAME_BYTES_MAX) {
            int length = Math.min(FRAME_BYTES_MAX, bytes.length - from);
            byte[] part = new byte[length];
            System.arraycopy(bytes, from, part, 0, length);
            frame(DATA, 0, 1, part);
        }
        out.flush();
    }

    /** Returns when the server has ended the call. */
    void awaitEnd() throws IOException {
        while (true) {
            int length = in.readUnsignedByte() << 16 | in.readUnsignedShort();
            int type = in.readUnsignedByte();
            int flags = in.readUnsignedByte();
            int stream = in.readInt();
            in.readFully(new byte[length]);
            if (stream == 1 && (type == RST_STREAM || (type == HEADERS && (flags & END_STREAM) != 0))) {
                return;
            }
        }
    }

    private void frame(int type, int flags, int stream, byte[] payload) throws IOException {
        out.writeByte(payload.length >> 16);
        out.writeShort(payload.length);
        out.writeByte(type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    /** A literal that is not indexed, without compression. */
    private static void header(ByteArrayOutputStream target, String name, String value) {
        target.write(0);
        for (String text : new String[] {name, value}) {
            byte[] bytes = text.getBytes(StandardCharsets.US_ASCII);
            target.write(bytes.length);
            target.writeBytes(bytes);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
