package io.ringkv.gateway.http;

import io.netty.handler.codec.DateFormatter;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.json.Json;
import io.ringkv.gateway.net.Failures;
import io.ringkv.support.json.JsonTree;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response. Unless its headers say otherwise, a browser neither caches it, runs it, frames it, nor gives it to
 * another origin.
 *
 * @param status such as 200
 * @param headers in printable ASCII; they replace default headers whose names are spelled the same
 * @param body must not be modified
 * @param stream sent in place of the body, after which the connection is closed; null for none
 */
public record Response(
        int status,
        Map<String, String> headers,
        byte[] body,
        @Nullable BodyStream stream) {
    private static final Map<String, String> DEFAULT_HEADERS = new TreeMap<>(Map.of(
            "Cache-Control", "no-store",
            "Content-Security-Policy", "default-src 'none'; sandbox",
            "Cross-Origin-Resource-Policy", "same-origin",
            "X-Content-Type-Options", "nosniff",
            "X-Frame-Options", "DENY"));

    /** @throws IllegalArgumentException if a header has another character */
    public Response {
        headers = Collections.unmodifiableMap(new LinkedHashMap<>(headers));
        headers.forEach((name, value) -> {
            if ((name + value).chars().anyMatch(c -> c < ' ' || c > '~')) {
                throw new IllegalArgumentException("header: " + Failures.quoted(name) + " (expected: printable ASCII)");
            }
        });
    }

    /** Creates a response without a stream. */
    public Response(int status, Map<String, String> headers, byte[] body) {
        this(status, headers, body, null);
    }

    /** Returns a response with a body of this type. */
    public static Response of(int status, String contentType, byte[] body) {
        return new Response(status, Map.of("Content-Type", contentType), body);
    }

    /** Returns a response with plain text. */
    public static Response text(int status, String text) {
        return of(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a response with a tree that {@link Json} can write. */
    public static Response json(int status, Object tree) {
        return of(status, "application/json", JsonTree.line(tree));
    }

    /** Returns the response for an error, with the status of its code. */
    public static Response error(RingKvException failure) {
        return error(statusOf(failure.code()), failure);
    }

    /** Returns the response for an error, with this status. */
    public static Response error(int status, RingKvException failure) {
        Response response = json(status, Json.error(failure));
        long seconds = Math.max(1, TimeUnit.MILLISECONDS.toSeconds(failure.retryAfterMillis() + 999));
        return status == 429 || status == 503 ? response.with("Retry-After", Long.toString(seconds)) : response;
    }

    private static int statusOf(ErrorCode code) {
        return switch (code.family()) {
            case INVALID_ARGUMENT ->
                code == ErrorCode.IDEMPOTENCY_KEY_REUSED ? 422 : code.name().endsWith("_TOO_LARGE") ? 413 : 400;
            case FORBIDDEN -> code == ErrorCode.UNAUTHENTICATED ? 401 : 403;
            case NOT_FOUND -> 404;
            case CONDITION_FAILED -> 409;
            case OVERLOADED -> 429;
            case OK, INTERNAL -> 500;
            case STALE, NOT_LEADER, UNAVAILABLE -> 503;
            case OUTCOME_UNKNOWN -> 504;
            case READ_ONLY -> 507;
        };
    }

    /** Returns a copy with a further header. */
    public Response with(String name, String value) {
        Map<String, String> more = new LinkedHashMap<>(headers);
        more.put(name, value);
        return new Response(status, more, body, stream);
    }

    /** @param connection the value of the header Connection; empty for none */
    byte[] encode(boolean withBody, String connection, Instant now) {
        Map<String, String> all = new LinkedHashMap<>(headers);
        if (status != 304 && stream == null) {
            all.put("Content-Length", Integer.toString(body.length));
        }
        DEFAULT_HEADERS.forEach(all::putIfAbsent);
        all.put("Date", DateFormatter.format(Date.from(now)));
        if (!connection.isEmpty()) {
            all.put("Connection", connection);
        }
        StringBuilder text = new StringBuilder("HTTP/1.1 " + HttpResponseStatus.valueOf(status) + "\r\n");
        all.forEach(
                (name, value) -> text.append(name).append(": ").append(value).append("\r\n"));
        byte[] head = text.append("\r\n").toString().getBytes(StandardCharsets.US_ASCII);
        byte[] whole = Arrays.copyOf(head, head.length + (withBody ? body.length : 0));
        System.arraycopy(body, 0, whole, head.length, whole.length - head.length);
        return whole;
    }
}
