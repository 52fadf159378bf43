package io.ringkv.app.kubernetes;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.tls.TlsMaterial;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;

/** Calls Kubernetes with the service account of the pod in which this process runs. */
public final class PodAccount implements Kubernetes {
    private static final Path DIRECTORY = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final int TIMEOUT_SECONDS = 30;

    private final String server;
    private final String namespace;
    private final HttpClient client;

    /** Reads the address that the kubelet gives every container, and the account's files. */
    public PodAccount(Map<String, String> environment) {
        String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        if (host.isEmpty()) {
            throw unusable("KUBERNETES_SERVICE_HOST is not set");
        }
        server = "https://" + (host.contains(":") ? "[" + host + "]" : host) + ":"
                + environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
        try {
            namespace = Files.readString(DIRECTORY.resolve("namespace")).strip();
            client = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .sslContext(trusting(DIRECTORY.resolve("ca.crt")))
                    .build();
        } catch (IOException | GeneralSecurityException e) {
            throw unusable("The service account cannot be read: " + e);
        }
    }

    private static SSLContext trusting(Path authorities) throws IOException, GeneralSecurityException {
        try (InputStream in = Files.newInputStream(authorities)) {
            List<X509Certificate> certificates =
                    CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            return new TlsMaterial(null, TlsMaterial.trusting(certificates)).jdkContext();
        }
    }

    private static RingKvException unusable(String problem) {
        return RingKvException.builder(ErrorCode.INVALID_CONFIG_VALUE)
                .sentence(problem)
                .advice("Run this command in a pod that mounts the token of its service account")
                .build();
    }

    @Override
    public Reply call(String method, String group, String resource, String mediaType, String body)
            throws IOException, InterruptedException {
        // The kubelet replaces the token before it expires.
        String token = Files.readString(DIRECTORY.resolve("token")).strip();
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(server + "/" + group + "/namespaces/" + namespace + "/" + resource))
                .header("Authorization", "Bearer " + token)
                .header("Content-Type", mediaType)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        // A request's own timeout ends with the headers of the reply.
        CompletableFuture<HttpResponse<String>> pending =
                client.sendAsync(request, HttpResponse.BodyHandlers.ofString());
        try {
            HttpResponse<String> response = pending.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
            return new Reply(response.statusCode(), response.body());
        } catch (ExecutionException e) {
            throw new IOException("No reply from " + server + ": " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new IOException("No reply from " + server + " within " + TIMEOUT_SECONDS + " s", e);
        } finally {
            pending.cancel(true);
        }
    }
}
