package io.ringkv.process.parsing;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.limit.Limits;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Limits an encoded protobuf message before it is parsed. Its size alone is no bound on the heap, because two bytes can
 * become several objects.
 *
 * @param elementsMax the most messages, strings and repeated numbers, at all depths together
 */
public record MessageBounds(int bytesMax, long elementsMax) {
    /** For a message in the header of an operation. */
    public static final MessageBounds HEADER = new MessageBounds(64 << 10, 64);

    /** For a stream's hello, and for requests that need no role. */
    public static final MessageBounds SMALL = new MessageBounds(64 << 10, 1_024);

    /** Admits the largest transaction and the largest access rules. */
    public static final MessageBounds REQUEST = new MessageBounds(Limits.MAX_FRAME_BYTES, 200_000);

    /** The parser keeps a map entry and several lists for a field that it does not know. */
    private static final int UNKNOWN_FIELD_ELEMENTS = 8;

    private static final int DEPTH_MAX = 32;
    private static final int HEAP_BYTES_PER_ELEMENT = 512;

    /** For messages between members, which grow with the cluster. */
    public static MessageBounds ofHeap(long heapBytes) {
        return new MessageBounds(
                Limits.MAX_CLUSTER_MESSAGE_BYTES, Math.max(REQUEST.elementsMax, heapBytes / HEAP_BYTES_PER_ELEMENT));
    }

    /**
     * Checks a message without building any part of it, and returns the number of its elements.
     *
     * @throws RingKvException FRAME_TOO_LARGE
     * @throws InvalidProtocolBufferException if the bytes are not a message
     */
    public long check(Descriptor type, byte[] bytes, int offset, int length) throws InvalidProtocolBufferException {
        if (length > bytesMax) {
            throw tooLarge(type, length + " bytes", bytesMax);
        }
        long elements;
        try {
            elements = count(type, CodedInputStream.newInstance(bytes, offset, length), 0);
        } catch (IOException e) {
            throw new InvalidProtocolBufferException(e);
        }
        if (elements > elementsMax) {
            throw tooLarge(type, elements + " elements", elementsMax);
        }
        return elements;
    }

    private static RingKvException tooLarge(Descriptor type, String size, long limit) {
        return new RingKvException(
                ErrorCode.FRAME_TOO_LARGE, "The " + type.getName() + " has " + size + "; the limit is " + limit);
    }

    private static long count(Descriptor type, CodedInputStream in, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw new IOException("Messages are nested more than " + DEPTH_MAX + " deep");
        }
        long elements = 0;
        for (int tag = in.readTag();
                tag != 0 && WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_END_GROUP;
                tag = in.readTag()) {
            elements += countField(type.findFieldByNumber(WireFormat.getTagFieldNumber(tag)), tag, in, depth);
        }
        return elements;
    }

    private static long countField(@Nullable FieldDescriptor field, int tag, CodedInputStream in, int depth)
            throws IOException {
        int wireType = WireFormat.getTagWireType(tag);
        if (wireType == WireFormat.WIRETYPE_START_GROUP) {
            return UNKNOWN_FIELD_ELEMENTS + count(Empty.getDescriptor(), in, depth + 1);
        }
        boolean isDelimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        if (field != null && isDelimited && (field.isPackable() || field.getType() == FieldDescriptor.Type.MESSAGE)) {
            int outer = in.pushLimit(in.readRawVarint32());
            long elements = field.isPackable() ? countPacked(field, in) : count(field.getMessageType(), in, depth + 1);
            in.popLimit(outer);
            return 1 + elements;
        }
        in.skipField(tag);
        if (field == null || field.getLiteType().getWireType() != wireType) {
            return UNKNOWN_FIELD_ELEMENTS;
        }
        return isDelimited || field.isRepeated() ? 1 : 0;
    }

    private static long countPacked(FieldDescriptor field, CodedInputStream in) throws IOException {
        long elements = 0;
        for (; !in.isAtEnd(); elements++) {
            in.skipField(field.getLiteType().getWireType());
        }
        return elements;
    }
}
