package io.ringkv.common;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** Finds the fields of protobuf messages that no sample sets. */
public final class FieldCoverage {
    private final Set<String> unset = new TreeSet<>();
    private final Set<Descriptor> types = new HashSet<>();

    /** Notes the fields that a sample sets, also in its nested messages. */
    public void add(Message sample) {
        if (types.add(sample.getDescriptorForType())) {
            sample.getDescriptorForType().getFields().forEach(field -> unset.add(nameOf(field)));
        }
        sample.getAllFields().forEach((field, value) -> {
            unset.remove(nameOf(field));
            for (Object element : value instanceof List<?> list ? list : List.of(value)) {
                if (element instanceof Message nested) {
                    add(nested);
                }
            }
        });
    }

    private static String nameOf(FieldDescriptor field) {
        return field.getFullName().substring(field.getFile().getPackage().length() + 1);
    }

    /** The fields as {@code Message.field}. */
    public Set<String> unset() {
        return Collections.unmodifiableSet(unset);
    }
}
