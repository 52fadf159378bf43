package io.ringkv.support.json;

import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.PrettyPrinter;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.DefaultPrettyPrinter;

/**
 * Writes trees of maps, lists, strings, numbers and booleans as JSON text. Other objects are written as their text.
 *
 * <p>Whole numbers beyond 2^53 become strings: many readers hold numbers as doubles and would change them silently.
 * Threading: stateless.
 */
public final class JsonTree {
    /** Largest whole number that every JSON reader keeps exactly. */
    private static final long LARGEST_EXACT = 1L << 53;

    private static final int BUFFER_BYTES = 1 << 16;

    /** Jackson's defaults would change the bytes of the output, such as the escapes of surrogate pairs. */
    private static final JsonFactory FACTORY =
            JsonFactory.builderWithJackson2Defaults().build();

    private static final ObjectWriteContext INDENTED = new ObjectWriteContext.Base() {
        @Override
        public PrettyPrinter getPrettyPrinter() {
            return new DefaultPrettyPrinter();
        }
    };

    private JsonTree() {}

    /** On one line. */
    public static String compact(Object tree) {
        return render(tree, ObjectWriteContext.empty());
    }

    /** Writes the tree as one line of UTF-8, with its line end. */
    public static byte[] line(Object tree) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (JsonGenerator json = FACTORY.createGenerator(ObjectWriteContext.empty(), out)) {
            write(json, tree);
            json.writeRaw('\n');
        }
        return out.toByteArray();
    }

    /** Indented, for a document that a person may read. */
    public static String pretty(Object tree) {
        return render(tree, INDENTED);
    }

    /**
     * Writes the tree with indentation. Lists are iterated, and counters read, only when they are written, so a list
     * need not fit into memory. If an iteration fails, the document is left unterminated so that it does not look
     * complete.
     */
    public static void prettyTo(OutputStream out, Object tree) throws IOException {
        OutputStream buffer = new BufferedOutputStream(out, BUFFER_BYTES);
        try {
            JsonGenerator json = FACTORY.createGenerator(INDENTED, buffer);
            write(json, tree);
            json.close();
        } catch (JacksonIOException e) {
            throw e.getCause();
        }
    }

    private static String render(Object tree, ObjectWriteContext layout) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(layout, text)) {
            write(json, tree);
        }
        return text.toString();
    }

    private static void write(JsonGenerator json, @Nullable Object node) {
        if (node == null) {
            json.writeNull();
        } else if (node instanceof Map<?, ?> map) {
            json.writeStartObject();
            for (Map.Entry<?, ?> field : map.entrySet()) {
                json.writeName(String.valueOf(field.getKey()));
                write(json, field.getValue());
            }
            json.writeEndObject();
        } else if (node instanceof Iterable<?> list) {
            json.writeStartArray();
            for (Object element : list) {
                write(json, element);
            }
            json.writeEndArray();
        } else if (node instanceof Boolean flag) {
            json.writeBoolean(flag);
        } else if (node instanceof Double || node instanceof Float) {
            json.writeNumber(((Number) node).doubleValue());
        } else if (node instanceof Number whole && isExact(whole.longValue())) {
            json.writeNumber(whole.longValue());
        } else {
            json.writeString(node.toString());
        }
    }

    private static boolean isExact(long number) {
        return -LARGEST_EXACT <= number && number <= LARGEST_EXACT;
    }
}
