package io.ringkv.support.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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

    private static final JsonFactory FACTORY =
            JsonFactory.builder().disable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private JsonTree() {}

    /** On one line. */
    public static String compact(Object tree) {
        return render(tree, false);
    }

    /** Writes the tree as one line of UTF-8, with its line end. */
    public static byte[] line(Object tree) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (JsonGenerator json = FACTORY.createGenerator(out)) {
            write(json, tree);
            json.writeRaw('\n');
        } catch (IOException e) {
            throw new UncheckedIOException(e); // an array does not fail
        }
        return out.toByteArray();
    }

    /** Indented, for a document that a person may read. */
    public static String pretty(Object tree) {
        return render(tree, true);
    }

    /**
     * Writes the tree with indentation. Lists are iterated, and counters read, only when they are written, so a list
     * need not fit into memory. If an iteration fails, the document is left unterminated so that it does not look
     * complete.
     */
    public static void prettyTo(OutputStream out, Object tree) throws IOException {
        OutputStream buffer = new BufferedOutputStream(out, BUFFER_BYTES);
        JsonGenerator json = FACTORY.createGenerator(buffer);
        json.useDefaultPrettyPrinter();
        write(json, tree);
        json.close();
    }

    private static String render(Object tree, boolean indented) {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = FACTORY.createGenerator(text)) {
            if (indented) {
                json.useDefaultPrettyPrinter();
            }
            write(json, tree);
        } catch (IOException e) {
            throw new UncheckedIOException(e); // a StringWriter does not fail
        }
        return text.toString();
    }

    private static void write(JsonGenerator json, @Nullable Object node) throws IOException {
        if (node == null) {
            json.writeNull();
        } else if (node instanceof Map<?, ?> map) {
            json.writeStartObject();
            for (Map.Entry<?, ?> field : map.entrySet()) {
                json.writeFieldName(String.valueOf(field.getKey()));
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
