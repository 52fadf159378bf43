package io.ringkv.etcd.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import com.ibm.etcd.api.KeyValue;
import com.ibm.etcd.api.RangeResponse;
import io.ringkv.etcd.call.Gap;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.LongFunction;

/**
 * Encodes a reply whose {@linkplain Gap gaps} are filled one part at a time. The parts join into the bytes of the whole
 * message.
 */
final class ProtobufOutline {
    /** The bytes before a gap, and the field of its keys. */
    private record Lead(ByteString bytes, int field) {}

    private final Deque<Lead> leads = new ArrayDeque<>();
    private ByteString rest;
    private int field;

    /** @param prefix makes the bytes before a message of some size */
    ProtobufOutline(Message outline, LongFunction<byte[]> prefix) {
        rest = ByteString.copyFrom(prefix.apply(sizeOf(outline)));
        add(outline);
    }

    private static List<Message> messagesOf(Object value) {
        return (value instanceof List<?> list ? list : List.of(value))
                .stream()
                        .filter(Message.class::isInstance)
                        .map(Message.class::cast)
                        .toList();
    }

    private static long sizeOf(Message message) {
        long size = message.getSerializedSize();
        for (var entry : message.getAllFields().entrySet()) {
            int number = entry.getKey().getNumber();
            for (Message inner : messagesOf(entry.getValue())) {
                long bytes = sizeOf(inner);
                size += Gap.bytesOf(inner) > 0
                        ? Gap.bytesOf(inner)
                        : head(number, bytes).size() + bytes;
                size -= CodedOutputStream.computeMessageSize(number, inner);
            }
        }
        return size;
    }

    private void add(Message message) {
        message.getAllFields().forEach((descriptor, value) -> {
            if (descriptor.getType() != FieldDescriptor.Type.MESSAGE) {
                rest = rest.concat(message.newBuilderForType()
                        .setField(descriptor, value)
                        .build()
                        .toByteString());
            }
            for (Message inner : messagesOf(value)) {
                if (Gap.bytesOf(inner) > 0) {
                    leads.add(new Lead(rest, descriptor.getNumber()));
                    rest = ByteString.EMPTY;
                } else {
                    rest = rest.concat(head(descriptor.getNumber(), sizeOf(inner)));
                    add(inner);
                }
            }
        });
    }

    /** The tag and the length of an inner message. */
    private static ByteString head(int number, long length) {
        return ByteString.copyFrom(encode(CodedOutputStream.computeUInt64Size(number, length), out -> {
            out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            out.writeUInt64NoTag(length);
        }));
    }

    byte[] part(RangeResponse keys, boolean beginsGap) {
        Lead lead = beginsGap ? leads.removeFirst() : new Lead(ByteString.EMPTY, field);
        field = lead.field;
        return encode(lead.bytes.size() + keys.getSerializedSize(), out -> {
            out.writeRawBytes(lead.bytes);
            for (KeyValue key : keys.getKvsList()) {
                out.writeMessage(field, key);
            }
        });
    }

    /** What follows the last gap. */
    byte[] end() {
        return rest.toByteArray();
    }

    interface Content {
        void writeTo(CodedOutputStream out) throws IOException;
    }

    static byte[] encode(int size, Content content) {
        byte[] bytes = new byte[size];
        try {
            content.writeTo(CodedOutputStream.newInstance(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes;
    }
}
