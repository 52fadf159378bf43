package io.ringkv.gateway.console;

import io.ringkv.testing.cluster.EmbeddedCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Objects;

/** HTTP requests of the tests in this package. */
final class Http {
    static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final HttpClient CLIENT = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    private Http() {}

    /** The HTTP address of a running server or manager. */
    static String addressOf(EmbeddedCluster cluster, String name) {
        var gateway = name.startsWith("m")
                ? cluster.manager(name).gateway()
                : cluster.server(name).gateway();
        return Objects.requireNonNull(gateway.addresses().get("http"));
    }

    static HttpResponse<String> get(String address, String path) {
        return send("GET", address, path, "");
    }

    static HttpResponse<String> send(String method, String address, String path, String body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + address + path))
                .timeout(TIMEOUT)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return CLIENT.sendAsync(request, HttpResponse.BodyHandlers.ofString()).join();
    }
}
