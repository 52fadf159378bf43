package io.ringkv.server.frontend.codec;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.ringkv.process.parsing.BoundedRequests;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/**
 * gRPC marshallers that pass messages as raw bytes, so that requests are read in place and replies are encoded before
 * gRPC sees them. On the wire they are the messages of {@code kv.proto}.
 */
public final class FrameMarshallers {
    /** Messages received. */
    public static final Marshaller<byte[]> RECEIVED = BoundedRequests.UNPARSED;

    /** Messages to be sent; the buffer may be used again as soon as the message is handed to gRPC. */
    public static final Marshaller<WireBuffer> SENT = new Sent();

    /**
     * Resets the call on which it is sent. Closing is not enough if the client reads nothing: the close is queued
     * behind earlier messages, which all stay in memory. The only way to make gRPC reset a call is a message that
     * cannot be encoded.
     */
    public static final WireBuffer RESET = new WireBuffer();

    private FrameMarshallers() {}

    private static final class Sent implements Marshaller<WireBuffer> {
        @Override
        public InputStream stream(WireBuffer message) {
            if (message == RESET) {
                throw Status.UNAVAILABLE
                        .withDescription("The client did not read its replies for too long")
                        .asRuntimeException();
            }
            return new Outgoing(message);
        }

        @Override
        public WireBuffer parse(InputStream stream) {
            throw Status.INTERNAL
                    .withDescription("A server does not receive answers")
                    .asRuntimeException();
        }
    }

    /** gRPC asks for the length and drains into the transport's buffer. */
    private static final class Outgoing extends ByteArrayInputStream implements Drainable, KnownLength {
        Outgoing(WireBuffer message) {
            super(message.array(), 0, message.length());
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int length = count - pos;
            target.write(buf, pos, length);
            pos = count;
            return length;
        }
    }
}
