package io.ringkv.gateway.api;

import io.ringkv.client.Bytes;
import io.ringkv.client.Consistency;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.text.DurationText;
import io.ringkv.gateway.http.Request;
import io.ringkv.gateway.net.Failures;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The named arguments of a request: the fields of a JSON object, or the parameters of a URL. Each is taken once, and
 * one that is left over is an error, so that a misspelled condition is not ignored. All methods throw INVALID_ARGUMENT.
 */
final class Fields {
    private static final Pattern WHOLE_NUMBER = Pattern.compile("[-+]?[0-9]{1,19}");

    /** Null often stands for a missing key or a failed computation. Ignoring it here would make a different write. */
    private static final Set<String> NEVER_NULL = Set.of(
            "ifRevision",
            "ifValue",
            "delta",
            "ttl",
            "lease",
            "guard",
            "revision",
            "ifCount",
            "snapshot",
            "rootPassword",
            "rootPasswordHash");

    private final String kind;
    private final Map<?, ?> left;
    private final Set<String> known = new TreeSet<>();

    private Fields(String kind, Map<?, ?> fields) {
        this.kind = kind;
        this.left = new LinkedHashMap<>(fields);
    }

    static Fields ofObject(Map<?, ?> object) {
        return new Fields("field", object);
    }

    static Fields ofQuery(Request request) {
        Fields fields = new Fields("parameter", request.parameters());
        // The bare flag opens a new snapshot, which a script with an empty variable must not get in place of its own.
        if (("&" + request.query() + "&").contains("&snapshot=&")) {
            throw fields.invalid("snapshot", "is empty");
        }
        return fields;
    }

    /** Adds an argument that is part of the path. */
    Fields with(String name, Bytes value) {
        Map<Object, @Nullable Object> all = new LinkedHashMap<>(left);
        if (all.put(name, value) != null) {
            throw invalid(name, "belongs in the path");
        }
        return new Fields(kind, all);
    }

    @Nullable
    Object take(String name) {
        known.add(name);
        if (NEVER_NULL.contains(name) && left.containsKey(name) && left.get(name) == null) {
            throw invalid(name, "must not be null");
        }
        return left.remove(name);
    }

    @Nullable
    String text(String name) {
        Object value = take(name);
        if (value instanceof Bytes bytes) {
            return bytes.toUtf8();
        } else if (value == null || value instanceof String) {
            return (String) value;
        }
        throw invalid(name, "must be a string");
    }

    /** Takes bytes, which are base64 if the second field says so. */
    @Nullable
    Bytes bytes(String name, String encodingName) {
        if (left.get(name) instanceof Bytes raw) {
            take(name);
            return raw;
        }
        String text = text(name);
        String encoding = text == null ? null : text(encodingName);
        if (text == null) {
            return null;
        } else if (encoding == null) {
            if (text.codePoints().anyMatch(c -> Character.getType(c) == Character.SURROGATE)) {
                throw invalid(name, "has an unpaired surrogate, which UTF-8 cannot encode");
            }
            return Bytes.utf8(text);
        } else if (!encoding.equals("base64")) {
            throw invalid(encodingName, "must be base64, or be left out");
        }
        try {
            return Bytes.wrap(Base64.getDecoder().decode(text));
        } catch (IllegalArgumentException e) {
            throw invalid(name, "is not valid base64");
        }
    }

    Bytes requiredBytes(String name, String encodingName) {
        Bytes bytes = bytes(name, encodingName);
        if (bytes == null) {
            throw invalid(name, "is missing");
        }
        return bytes;
    }

    /** Takes a whole number, which may be written as a string. */
    @Nullable
    Long number(String name) {
        Object value = take(name);
        if (value == null) {
            return null;
        }
        String text = value.toString().strip();
        if (!WHOLE_NUMBER.matcher(text).matches() || new BigInteger(text).bitLength() >= Long.SIZE) {
            throw invalid(name, "must be a whole number of at most 64 bits");
        }
        return Long.parseLong(text);
    }

    /** Takes a revision of a shard. */
    @Nullable
    Long revision(String name) {
        Long revision = number(name);
        if (revision != null && revision < 1) {
            throw invalid(name, "must be 1 or more");
        }
        return revision;
    }

    /** Takes a whole number of seconds, or a text such as 1m30s. */
    @Nullable
    Duration duration(String name) {
        Object value = take(name);
        if (value == null) {
            return null;
        }
        String text = value.toString();
        try {
            return DurationText.parse(WHOLE_NUMBER.matcher(text).matches() ? text + "s" : text);
        } catch (IllegalArgumentException e) {
            throw invalid(name, "must be a number of seconds or a duration such as 1m30s, of at most 292 years");
        }
    }

    /** Takes an array of bytes, which are all base64 if the second field says so. */
    List<Bytes> bytesList(String name, String encodingName) {
        if (!(take(name) instanceof List<?> items) || !items.stream().allMatch(String.class::isInstance)) {
            throw invalid(name, "must be an array of strings");
        }
        String encoding = text(encodingName);
        return items.stream()
                .map(item -> ofObject(
                                encoding == null ? Map.of(name, item) : Map.of(name, item, encodingName, encoding))
                        .requiredBytes(name, encodingName))
                .toList();
    }

    /** Takes an array of objects. Each is copied only when it is reached, because a transaction has thousands. */
    Iterable<Fields> objects(String name) {
        if (!(take(name) instanceof List<?> items)) {
            throw invalid(name, "must be an array");
        }
        if (!items.stream().allMatch(Map.class::isInstance)) {
            throw invalid(name, "must hold only objects");
        }
        return () -> items.stream().map(item -> ofObject((Map<?, ?>) item)).iterator();
    }

    /** A parameter without a value is true. */
    boolean flag(String name) {
        Object value = take(name);
        return switch (value == null ? "false" : value.toString()) {
            case "true", "1", "" -> true;
            case "false", "0" -> false;
            default -> throw invalid(name, "must be true or false");
        };
    }

    Consistency consistency() {
        return switch (Objects.requireNonNullElse(text("consistency"), "linearizable")) {
            case "linearizable" -> Consistency.LINEARIZABLE;
            case "stale" -> Consistency.STALE;
            default -> throw invalid("consistency", "must be linearizable or stale");
        };
    }

    /** Refuses the arguments that were not taken. */
    void end() {
        if (!left.isEmpty()) {
            throw RingKvException.builder(ErrorCode.INVALID_ARGUMENT)
                    .sentence("The " + kind + " "
                            + Failures.quoted(
                                    String.valueOf(left.keySet().iterator().next())) + " is unknown")
                    .advice(known.isEmpty() ? "This request takes none" : "Use only " + String.join(", ", known))
                    .build();
        }
    }

    RingKvException invalid(String name, String problem) {
        return Failures.invalid("The " + kind + " " + name + " " + problem);
    }
}
