package io.ringkv.gateway.http;

import io.netty.handler.codec.http.HttpHeaders;
import io.ringkv.client.Bytes;
import io.ringkv.common.error.RingKvException;
import io.ringkv.gateway.kv.Login;
import io.ringkv.gateway.kv.Store;
import io.ringkv.gateway.net.Failures;
import io.ringkv.gateway.net.Reservation;
import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request.
 *
 * @param method such as {@code GET}, which also stands for HEAD
 * @param path not decoded, without the query
 * @param query not decoded; empty if there is none
 * @param variable the part of the path that matched the variable of the route, not decoded
 * @param headers the headers
 * @param body empty if there is none
 * @param memory to be asked before the handler holds much memory besides its response
 * @param login the user of the connection
 */
public record Request(
        String method,
        String path,
        String query,
        String variable,
        HttpHeaders headers,
        Bytes body,
        Reservation memory,
        Login login) {

    Request withVariable(String matched) {
        return new Request(method, path, query, matched, headers, body, memory, login);
    }

    /** The operations of the cluster, with the rights of the request's user. */
    public Store store() {
        return new Store(login);
    }

    /** The value of a header, or the values of a repeated one joined by commas; null if there is none. */
    public @Nullable String header(String name) {
        return headers.contains(name) ? String.join(", ", headers.getAll(name)) : null;
    }

    /**
     * The decoded variable of the route, in which a plus sign stands for itself.
     *
     * @throws RingKvException INVALID_ARGUMENT
     */
    public Bytes decodedVariable() {
        return decode(variable);
    }

    /**
     * The decoded parameters of the query, in which a plus sign stands for a space.
     *
     * @throws RingKvException INVALID_ARGUMENT
     */
    public Map<String, Bytes> parameters() {
        Map<String, Bytes> parameters = new LinkedHashMap<>();
        for (String pair : query.replace('+', ' ').split("&", -1)) {
            String[] parts = pair.split("=", 2);
            String name = decode(parts[0]).toUtf8();
            if (!pair.isEmpty() && parameters.put(name, decode(parts.length > 1 ? parts[1] : "")) != null) {
                throw Failures.invalid("The parameter " + Failures.quoted(name) + " is given twice");
            }
        }
        return parameters;
    }

    /** Each character of the text is one byte of the request. */
    private static Bytes decode(String text) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length());
        int at = 0;
        while (at < text.length()) {
            if (text.charAt(at) != '%') {
                bytes.write(text.charAt(at++));
            } else if (at + 2 < text.length()
                    && HexFormat.isHexDigit(text.charAt(at + 1))
                    && HexFormat.isHexDigit(text.charAt(at + 2))) {
                bytes.write(HexFormat.fromHexDigits(text, at + 1, at + 3));
                at += 3;
            } else {
                throw Failures.invalid("The URL has a % without two hexadecimal digits; write a percent sign as %25");
            }
        }
        return Bytes.wrap(bytes.toByteArray());
    }
}
