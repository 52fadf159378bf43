package io.ringkv.shardlog;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;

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
            throw malformed(operation, e);
        }
    }

    /** Like {@link #body}, but its byte fields share the array of the entry. */
    public static <T> T aliasedBody(Parser<T> parser, OperationCursor operation) {
        CodedInputStream body = UnsafeByteOperations.unsafeWrap(
                        operation.array(), operation.bodyOffset(), operation.bodyLength())
                .newCodedInput();
        body.enableAliasing(true);
        try {
            T message = parser.parseFrom(body);
            body.checkLastTagWas(0);
            return message;
        } catch (InvalidProtocolBufferException e) {
            throw malformed(operation, e);
        }
    }

    private static MalformedBytesException malformed(OperationCursor operation, InvalidProtocolBufferException cause) {
        return new MalformedBytesException("body of " + operation.type() + ": " + cause.getMessage());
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
