package io.ringkv.testing.compat;

import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.rpc.tls.PemFile;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Calls the etcd port with a certificate that carries only a name. One in a fixture would expire. */
public final class CertificateClient {
    private final HttpClient http;

    /** @param tls the directory of the cluster's CA */
    public CertificateClient(Path tls, String commonName) throws IOException, GeneralSecurityException {
        this(tls, commonName, Instant.now());
    }

    /** With a certificate that was issued at this time, and is still valid. */
    CertificateClient(Path tls, String commonName, Instant issued) throws IOException, GeneralSecurityException {
        new CertificateDirectory(tls, issued, new SecureRandom())
                .issueClient(
                        "user",
                        commonName,
                        Duration.between(issued, Instant.now()).plusDays(1));
        Certificate own = PemFile.read(tls.resolve("user.crt")).certificates().get(0);
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        store.setCertificateEntry(
                "ca", PemFile.read(tls.resolve("ca.crt")).certificates().get(0));
        store.setKeyEntry(
                "user",
                PemFile.read(tls.resolve("user.key"))
                        .privateKeyOf(own.getPublicKey())
                        .orElseThrow(),
                new char[0],
                new Certificate[] {own});
        KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(store, new char[0]);
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .sslContext(context)
                .build();
    }

    /** Returns the HTTP status of a GET. */
    public int statusOf(String address, String path) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("https://" + address + path))
                .timeout(PortRequests.TIMEOUT)
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.discarding())
                .join()
                .statusCode();
    }

    /** Sends a request of the form {@code ROUTE BODY}, with single quotes in the body, and returns the reply's body. */
    String post(String address, String request) {
        String[] words = request.replace('\'', '"').split(" ", 2);
        return http.sendAsync(
                        HttpRequest.newBuilder(URI.create("https://" + address + "/v3/" + words[0]))
                                .timeout(PortRequests.TIMEOUT)
                                .POST(HttpRequest.BodyPublishers.ofString(words[1]))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .join()
                .body();
    }
}
