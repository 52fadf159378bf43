package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.rpc.support.HostPort;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Sends text to the ports of a server. It uses no internal class, so that it compiles against every release. */
public final class PortRequests {
    static final Duration TIMEOUT = Duration.ofMinutes(1);

    private static final HttpClient HTTP = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    private PortRequests() {}

    /** Sends a request of the form {@code METHOD PATH [BODY]}. */
    public static <T> HttpResponse<T> http(String address, String request, HttpResponse.BodyHandler<T> reply) {
        return http(address, request, "", reply);
    }

    /** The same with a token of the etcd port, unless that is empty. */
    public static <T> HttpResponse<T> http(
            String address, String request, String token, HttpResponse.BodyHandler<T> reply) {
        String[] words = (request + " ").split(" ", 3);
        HttpRequest.Builder builder = HttpRequest.newBuilder(URI.create("http://" + address + words[1]))
                .timeout(TIMEOUT)
                .method(words[0], HttpRequest.BodyPublishers.ofString(words[2].strip()));
        if (!token.isEmpty()) {
            builder.header("Authorization", token);
        }
        return HTTP.sendAsync(builder.build(), reply).join();
    }

    /**
     * Sends commands that are separated by semicolons. Returns the replies on one line, without the wording of errors.
     */
    public static String redis(String address, String commands) throws IOException {
        return exchange(address, commands.replace("; ", "\r\n") + "\r\nQUIT\r\n")
                .replaceAll("(?m)^(-\\w+) .*", "$1")
                .replace("\r\n", " ")
                .strip();
    }

    /** Sends the requests on a new connection, and reads until the server closes it. */
    public static String exchange(String address, String requests) throws IOException {
        HostPort server = HostPort.parse(address);
        try (Socket socket = new Socket(server.host(), server.port())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(requests.getBytes(UTF_8));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
