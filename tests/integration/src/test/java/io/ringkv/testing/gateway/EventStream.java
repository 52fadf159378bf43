package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.ringkv.rpc.support.HostPort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A client of server-sent events, which checks them against the OpenAPI document. HTTP/1.0 spares it the chunks. */
final class EventStream implements AutoCloseable {
    private final DocumentedHttp http;
    private final Socket socket = new Socket();
    private final BufferedReader lines;
    private final int status;

    record Event(String type, @Nullable String id, JsonObject data) {
        String field(String name) {
            return data.get(name).getAsString();
        }
    }

    EventStream(DocumentedHttp http, String target, String lastEventId) {
        this.http = http;
        try {
            socket.connect(HostPort.parse(http.address()).resolve());
            socket.setSoTimeout(60_000);
            String request = "GET " + target + " HTTP/1.0\r\nLast-Event-ID: " + lastEventId + "\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            lines = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        status = Integer.parseInt(line().substring(9, 12));
        assertThat(block()).containsEntry("Content-Type", status == 200 ? "text/event-stream" : "application/json");
    }

    int status() {
        return status;
    }

    private String line() {
        try {
            return Objects.requireNonNull(lines.readLine(), "the stream has ended");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Map<String, String> block() {
        Map<String, String> fields = new HashMap<>();
        for (String line = line(); !line.isEmpty(); line = line()) {
            fields.put(line.substring(0, line.indexOf(':')), line.substring(line.indexOf(':') + 2));
        }
        return fields;
    }

    Event nextOrKeepalive() {
        Map<String, String> fields = block();
        Event event = new Event(
                Objects.requireNonNull(fields.get("event")),
                fields.get("id"),
                JsonParser.parseString(fields.get("data")).getAsJsonObject());
        http.checkEvent(event.type, event.data);
        return event;
    }

    Event next() {
        Event event = nextOrKeepalive();
        return event.type.equals("keepalive") ? next() : event;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
