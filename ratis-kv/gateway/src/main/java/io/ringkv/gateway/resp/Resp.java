package io.ringkv.gateway.resp;

import io.ringkv.client.Bytes;
import io.ringkv.common.error.RingKvException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/** Encodes replies. RESP3 differs from RESP2 only in null and in maps. */
enum Resp {
    V2("$-1\r\n"),
    V3("_\r\n");

    static final byte[] OK = line("+OK");

    private final String nil;

    Resp(String nil) {
        this.nil = nil;
    }

    byte[] value(Optional<Bytes> value) {
        return value.map(Resp::bulk).orElseGet(() -> nil.getBytes(StandardCharsets.US_ASCII));
    }

    byte[] nullArray() {
        return this == V2 ? line("*-1") : value(Optional.empty());
    }

    /** @param items names and values in turn */
    byte[] map(List<byte[]> items) {
        return this == V2 ? array(items) : join("%" + items.size() / 2, items);
    }

    static byte[] array(List<byte[]> items) {
        return join("*" + items.size(), items);
    }

    static byte[] bulk(Bytes bytes) {
        return join("$" + bytes.size(), List.of(bytes.toByteArray(), line("")));
    }

    static byte[] bulk(String text) {
        return bulk(Bytes.utf8(text));
    }

    static byte[] integer(long number) {
        return line(":" + number);
    }

    static byte[] error(String message) {
        return line("-" + message.replaceAll("\\p{Cc}", " "));
    }

    /** Clients match the text of Redis' own errors, so that comes first where there is one. */
    static byte[] error(RingKvException failure) {
        String text = failure.getMessage();
        return error(
                switch (failure.code()) {
                    case UNAUTHENTICATED -> "NOAUTH Authentication required.";
                    case PERMISSION_DENIED ->
                        "NOPERM this user has no permissions to access one of the keys used as arguments. " + text;
                    case NOT_A_COUNTER -> "ERR value is not an integer or out of range. " + text;
                    case COUNTER_OVERFLOW -> "ERR increment or decrement would overflow. " + text;
                    default -> "ERR " + text;
                });
    }

    static byte[] line(String text) {
        return (text + "\r\n").getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] join(String header, List<byte[]> parts) {
        return concat(line(header), parts);
    }

    static byte[] concat(List<byte[]> parts) {
        return concat(new byte[0], parts);
    }

    private static byte[] concat(byte[] first, List<byte[]> parts) {
        ByteBuffer all = ByteBuffer.allocate(first.length
                        + parts.stream().mapToInt(part -> part.length).sum())
                .put(first);
        parts.forEach(all::put);
        return all.array();
    }
}
