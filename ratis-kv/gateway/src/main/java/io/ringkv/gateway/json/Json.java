package io.ringkv.gateway.json;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.TextEncoding;
import io.ringkv.memory.MemoryAccount;
import io.ringkv.support.json.JsonTree;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads JSON requests as trees of maps, lists, strings, numbers and booleans, and builds the trees of replies, which
 * {@link JsonTree} writes. As in the output of the commands, bytes become text if they are UTF-8, and otherwise base64.
 */
public final class Json {
    /** The longest JSON request: the largest batch in base64. */
    public static final int REQUEST_BYTES_MAX = 4 << 20;

    private static final int DEPTH_MAX = 8;

    /** Enough for the largest transaction with five fields in each operation. It bounds the memory of the tree. */
    private static final int VALUES_MAX = 125_000;

    /** Estimated heap of a value beyond its text: a map entry, its name and a string. */
    private static final int VALUE_BYTES = 160;

    /** Field names are not cached, because clients choose them. */
    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(TokenStreamFactory.Feature.CANONICALIZE_PROPERTY_NAMES)
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .build();

    private final int depthMax;
    private int values;

    private Json(int depthMax) {
        this.depthMax = depthMax;
    }

    /** Returns a new top-level object. */
    public static Map<String, Object> document() {
        Map<String, Object> document = new LinkedHashMap<>();
        document.put("schema", "v1");
        return document;
    }

    /** Returns a new top-level object with one field. */
    public static Map<String, Object> document(String field, Object value) {
        Map<String, Object> document = document();
        document.put(field, value);
        return document;
    }

    /** Returns the document of an error. */
    public static Map<String, Object> error(RingKvException failure) {
        Map<String, Object> error = new LinkedHashMap<>();
        error.put("code", failure.code().name());
        error.put("number", failure.number());
        error.put("message", String.valueOf(failure.getMessage()));
        error.put("applied", failure.code().effect().text());
        if (failure.retryAfterMillis() > 0) {
            error.put("retryAfterMillis", failure.retryAfterMillis());
        }
        if (!failure.details().isEmpty()) {
            error.put("details", failure.details());
        }
        Map<String, Object> document = document();
        document.put("error", error);
        return document;
    }

    /** Adds bytes as a field; if they are not UTF-8, as base64 with a second field that says so. */
    public static void putBytes(Map<String, Object> object, String field, String encodingField, Bytes bytes) {
        Optional<String> text = bytes.asUtf8();
        object.put(field, text.orElseGet(() -> Base64.getEncoder().encodeToString(bytes.toByteArray())));
        if (text.isEmpty()) {
            object.put(encodingField, "base64");
        }
    }

    /**
     * Reads one JSON object in UTF-8. Whole numbers become {@link BigInteger}.
     *
     * @throws RingKvException INPUT_MALFORMED
     */
    public static Map<String, @Nullable Object> parse(Bytes utf8) {
        return new Json(DEPTH_MAX).readObjects(utf8, false).get(0);
    }

    /**
     * Estimates from its commas what a request takes beyond its text once it is parsed. A small one counts as 0, so
     * that it never waits.
     */
    public static long parsedBytes(Bytes utf8) {
        if (utf8.size() <= MemoryAccount.ALLOWANCE_BYTES) {
            return 0;
        }
        long commas = 0;
        boolean inString = false;
        int at = 0;
        while (at < utf8.size()) {
            byte next = utf8.at(at);
            inString ^= next == '"';
            commas += next == ',' && !inString ? 1 : 0;
            at += next == '\\' ? 2 : 1;
        }
        return Math.min(commas, VALUES_MAX) * VALUE_BYTES;
    }

    /** Like {@link #parse}, for one or more objects in a row. */
    public static List<Map<String, @Nullable Object>> parseAll(Bytes utf8, int depthMax) {
        return new Json(depthMax).readObjects(utf8, true);
    }

    private List<Map<String, @Nullable Object>> readObjects(Bytes utf8, boolean takesSeveral) {
        String text = utf8.asUtf8().orElseThrow(() -> malformed("is not valid UTF-8"));
        try (JsonParser json =
                FACTORY.createParser(ObjectReadContext.empty(), TextEncoding.withoutLeadingMarks(text))) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw malformed("is not an object");
            }
            List<Map<String, @Nullable Object>> objects = new ArrayList<>();
            do {
                objects.add(readObject(json, 1));
            } while (json.nextToken() == JsonToken.START_OBJECT && takesSeveral && ++values < VALUES_MAX);
            if (json.currentToken() != null) {
                throw malformed("continues after the object");
            }
            return objects;
        } catch (JacksonException e) {
            String where = e.getLocation() == null
                    ? ""
                    : " at character " + (e.getLocation().getCharOffset() + 1);
            String why = e.getOriginalMessage()
                    .replaceFirst(
                            "(?s)( \\((start marker at|for \\w+ starting at|consider enabling) |(:| require) enabl\\w+ `).*",
                            "");
            throw malformed("is malformed" + where + ": " + why.substring(0, Math.min(why.length(), 200)));
        }
    }

    private Map<String, @Nullable Object> readObject(JsonParser json, int depth) {
        Map<String, @Nullable Object> object = new LinkedHashMap<>();
        while (json.nextToken() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            json.nextToken();
            object.put(name, read(json, depth + 1));
        }
        return object;
    }

    private @Nullable Object read(JsonParser json, int depth) {
        JsonToken token = json.currentToken();
        if (++values > VALUES_MAX) {
            throw malformed("has more than " + VALUES_MAX + " values");
        }
        if (token.isStructStart() && depth > depthMax) {
            throw malformed("is nested more than " + depthMax + " levels deep");
        }
        if (token == JsonToken.START_ARRAY) {
            List<@Nullable Object> list = new ArrayList<>();
            while (json.nextToken() != JsonToken.END_ARRAY) {
                list.add(read(json, depth + 1));
            }
            return list;
        }
        return switch (token) {
            case START_OBJECT -> readObject(json, depth);
            case VALUE_STRING -> json.getString();
            case VALUE_NUMBER_INT -> json.getBigIntegerValue();
            case VALUE_NUMBER_FLOAT -> json.getDoubleValue();
            case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
            default -> null;
        };
    }

    private static RingKvException malformed(String problem) {
        return RingKvException.builder(ErrorCode.INPUT_MALFORMED)
                .sentence("The JSON text " + problem)
                .advice("Send one JSON object")
                .build();
    }
}
