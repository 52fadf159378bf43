package io.ringkv.server.log;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;

/** Parses the protobuf messages in log entries and records. */
public final class Protobuf {
    private Protobuf() {}

    /**
     * The body of the current operation.
     *
     * @throws MalformedBytesException if it is not such a message
     */
    public static <T> T body(Parser<T> parser, OperationCursor operation) {
        try {
            return parser.parseFrom(operation.array(), operation.bodyOffset(), operation.bodyLength());
        } catch (InvalidProtocolBufferException e) {
            throw new MalformedBytesException("body of " + operation.type() + ": " + e.getMessage());
        }
    }

    /**
     * A record of the store.
     *
     * @throws IllegalStateException if it is not such a message, which must stop the replica
     */
    public static <T> T stored(Parser<T> parser, byte[] record) {
        try {
            return parser.parseFrom(record);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("A stored record is malformed.", e);
        }
    }
}
