package io.ringkv.support.json;

import com.google.common.primitives.Longs;
import com.google.gson.GsonBuilder;
import com.google.gson.Strictness;
import com.google.gson.ToNumberPolicy;
import com.google.gson.TypeAdapter;
import com.google.gson.stream.JsonReader;
import com.google.gson.stream.JsonToken;
import java.io.IOException;
import java.io.StringReader;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses JSON into maps and lists. The parser limits the nesting depth. Threading: stateless. */
public final class JsonTreeReader {
    /** The parts of Gson's messages that are about its own API, or repeat the position. */
    private static final Pattern GSON_DETAIL =
            Pattern.compile("(?s)^Use JsonReader\\S+ to accept | path \\$.*|\nSee .*");

    private static final TypeAdapter<Object> TREES = new GsonBuilder()
            .setObjectToNumberStrategy(JsonTreeReader::number)
            .create()
            .getAdapter(Object.class);

    private JsonTreeReader() {}

    /**
     * Parses a text that holds one JSON value. A 64-bit integer becomes a {@link Long}, and any other number a
     * {@link Number} whose text keeps its spelling.
     *
     * @throws IOException if the text is not valid JSON or holds more than one value
     */
    public static @Nullable Object read(String text) throws IOException {
        try (JsonReader json = new JsonReader(new StringReader(text))) {
            json.setStrictness(Strictness.STRICT);
            Object tree = TREES.read(json);
            // A strict reader would refuse a second value without naming the cause.
            json.setStrictness(Strictness.LENIENT);
            if (json.peek() != JsonToken.END_DOCUMENT) {
                throw new IOException("there is more than one object");
            }
            return tree;
        } catch (IOException e) {
            throw new IOException(
                    GSON_DETAIL.matcher(String.valueOf(e.getMessage())).replaceAll(""), e);
        }
    }

    private static Number number(JsonReader json) throws IOException {
        Number number = ToNumberPolicy.LAZILY_PARSED_NUMBER.readNumber(json);
        Long whole = Longs.tryParse(number.toString());
        return whole == null ? number : whole;
    }
}
