package io.ringkv.testing.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import java.util.List;
import java.util.random.RandomGenerator;

/** Messages of any type whose fields are missing, odd or plausible, so that some get past the first checks. */
final class RandomMessages {
    private static final int DEPTH_MAX = 4;
    private static final int REPEATED_MAX = 3;
    private static final long[] NUMBERS = {0, 1, 2, 3, 7, 1_000, -1, Integer.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE};
    private static final List<String> TEXTS = List.of(
            "",
            "s1",
            "m1",
            "s9",
            "127.0.0.1:1",
            "no port",
            "h:99999",
            "rack1",
            "\u0000",
            "\ud83d\ude00",
            "x".repeat(300));

    private final RandomGenerator random;
    private final List<ByteString> bytes;

    /** @param known bytes that mean something to the receiver, such as the id of its cluster */
    RandomMessages(RandomGenerator random, ByteString known) {
        this.random = random;
        this.bytes = List.of(
                ByteString.EMPTY, known, known, ByteString.copyFrom(new byte[16]), ByteString.copyFrom(new byte[] {1, -1
                }));
    }

    DynamicMessage of(Descriptor type) {
        return of(type, 0);
    }

    private DynamicMessage of(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            boolean tooDeep = depth == DEPTH_MAX && field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
            // A manager believes a server of its cluster that has seen a later ring epoch, and stops acting.
            boolean isBelieved = field.getName().equals("ring_epoch_seen");
            if (tooDeep || isBelieved || random.nextInt(4) == 0) {
                continue;
            }
            if (field.isRepeated()) {
                for (int i = random.nextInt(REPEATED_MAX + 1); i > 0; i--) {
                    message.addRepeatedField(field, value(field, depth));
                }
            } else {
                message.setField(field, value(field, depth));
            }
        }
        return message.build();
    }

    private Object value(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case INT -> (int) NUMBERS[random.nextInt(NUMBERS.length)];
            case LONG -> NUMBERS[random.nextInt(NUMBERS.length)];
            case FLOAT -> random.nextFloat();
            case DOUBLE -> random.nextDouble();
            case BOOLEAN -> random.nextBoolean();
            case STRING -> TEXTS.get(random.nextInt(TEXTS.size()));
            case BYTE_STRING -> bytes.get(random.nextInt(bytes.size()));
            case ENUM -> enumValue(field);
            case MESSAGE -> of(field.getMessageType(), depth + 1);
        };
    }

    private EnumValueDescriptor enumValue(FieldDescriptor field) {
        List<EnumValueDescriptor> values = field.getEnumType().getValues();
        return random.nextInt(10) == 0
                ? field.getEnumType().findValueByNumberCreatingIfUnknown(99)
                : values.get(random.nextInt(values.size()));
    }
}
