package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.google.gson.JsonPrimitive;
import io.ringkv.gateway.Gateway;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;

/** An HTTP client that checks every response against the OpenAPI document that the process serves. */
final class DocumentedHttp {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final String address;
    private final JsonObject document;

    record Answer(int status, HttpHeaders headers, byte[] body) {
        String text() {
            return new String(body, StandardCharsets.UTF_8);
        }

        JsonObject json() {
            return JsonParser.parseString(text()).getAsJsonObject();
        }

        String header(String name) {
            return headers.firstValue(name).orElse("");
        }
    }

    DocumentedHttp(Gateway gateway) {
        this.address = Objects.requireNonNull(gateway.addresses().get("http"));
        this.document = exchange("GET", "/openapi.json", new byte[0]).json();
    }

    String address() {
        return address;
    }

    void checkEvent(String type, JsonObject data) {
        check(data, at(document, "components", "schemas", "Events", "properties", type));
    }

    /** Each documented operation as its method, a space and its path. */
    List<String> operations() {
        return document.getAsJsonObject("paths").entrySet().stream()
                .flatMap(path -> path.getValue().getAsJsonObject().keySet().stream()
                        .filter(method -> !method.equals("parameters"))
                        .map(method -> method.toUpperCase(Locale.ROOT) + " " + path.getKey()))
                .toList();
    }

    Answer get(String target, String... headers) {
        return send("GET", target, "", headers);
    }

    /** Repeats the request while the cluster says that it was not applied, as it may during an election. */
    Answer send(String method, String target, String body, String... headers) {
        AtomicReference<Answer> last = new AtomicReference<>();
        EmbeddedCluster.await(
                Duration.ofMinutes(1),
                () -> {
                    last.set(exchange(method, target, body.getBytes(StandardCharsets.ISO_8859_1), headers));
                    return Objects.requireNonNull(last.get()).status != 503;
                },
                () -> Objects.requireNonNull(last.get()).text());
        Answer answer = Objects.requireNonNull(last.get());
        String path = target.replaceFirst("\\?.*", "")
                .replaceFirst("^(/v1/\\w+/).*", "$1{key}")
                .replace("leases/{key}", "leases/{lease}")
                .replace("snapshots/{key}", "snapshots/{snapshot}")
                .replace("keyspaces/{key}", "keyspaces/{name}")
                .replace("prefix/{key}", "prefix/{prefix}");
        JsonObject responses = at(document, "paths", path, method.toLowerCase(Locale.ROOT), "responses");
        String status = Integer.toString(answer.status);
        JsonObject response = at(responses, responses.has(status) ? status : "default");
        if (response.has("headers")) {
            assertThat(at(response, "headers").keySet())
                    .allMatch(name -> !answer.header(name).isEmpty());
        }
        if (response.has("content")) {
            JsonObject schema =
                    at(response, "content", answer.header("Content-Type").replaceFirst(";.*", ""), "schema");
            if (answer.header("Content-Type").equals("application/json")) {
                check(answer.json(), schema);
            }
        }
        return answer;
    }

    Answer exchange(String method, String target, byte[] body, String... headers) {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://" + address + target))
                .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        for (int i = 0; i < headers.length; i += 2) {
            request.header(headers[i], headers[i + 1]);
        }
        HttpResponse<byte[]> response = CLIENT.sendAsync(request.build(), HttpResponse.BodyHandlers.ofByteArray())
                .join();
        return new Answer(response.statusCode(), response.headers(), response.body());
    }

    /** Follows the names and any references. */
    private JsonObject at(JsonObject from, String... names) {
        JsonObject node = from;
        for (String name : names) {
            assertThat(node.keySet()).contains(name);
            node = node.getAsJsonObject(name);
            if (node.has("$ref")) {
                node = at(document, node.get("$ref").getAsString().substring(2).split("/", -1));
            }
        }
        return node;
    }

    private void check(JsonElement value, JsonObject schema) {
        if (schema.has("properties")) {
            JsonObject object = value.getAsJsonObject();
            Objects.requireNonNullElse(schema.getAsJsonArray("required"), new JsonArray())
                    .forEach(name -> assertThat(object.keySet()).contains(name.getAsString()));
            object.entrySet().forEach(field -> check(field.getValue(), at(schema, "properties", field.getKey())));
        } else if (schema.has("items")) {
            value.getAsJsonArray().forEach(item -> check(item, at(schema, "items")));
        } else if (value instanceof JsonPrimitive primitive) {
            String type = primitive.isString() ? "string" : primitive.isBoolean() ? "boolean" : "integer";
            assertThat(schema.toString()).contains("\"type\":\"" + type + "\"");
        }
    }
}
