package io.ringkv.testing.etcd;

import static io.ringkv.testing.etcd.PortClient.command;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.process.ClusterPorts;
import io.ringkv.testing.process.CommandRun;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Moves a real kube-apiserver behind a TCP proxy from three etcd members into RingKV, while a client writes and another
 * watches.
 */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class KubernetesMoveIT {
    private static final Duration PATIENCE = Duration.ofMinutes(4);
    private static final String OBJECTS = "/api/v1/namespaces/default/configmaps";
    private static final Pattern NAME = Pattern.compile("\"name\":\"(written-\\d+)\"");

    private final Path directory;
    private final int port = ClusterPorts.freeBase("127.0.0.1");
    private final HttpClient http;
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final Set<String> watched = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isWriting = new AtomicBoolean(true);

    KubernetesMoveIT(@TempDir Path directory) throws Exception {
        this.directory = directory;
        List.of("kube-apiserver", "etcd").forEach(Prerequisites::program);
        try (CommandRun run = start(
                "openssl",
                "req -x509 -newkey rsa:2048 -nodes -subj /CN=api"
                        + " -addext subjectAltName=IP:127.0.0.1 -keyout DIR/key.pem -out DIR/api.pem")) {
            assertThat(run.exitCode()).as(run.said()).isZero();
        }
        Files.writeString(directory.resolve("tokens"), "secret,admin,1,system:masters\n");
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(directory.resolve("api.pem"))) {
            trusted.setCertificateEntry(
                    "api", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        http = HttpClient.newBuilder()
                .sslContext(tls)
                .version(HttpClient.Version.HTTP_1_1)
                .build();
    }

    @Test
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    void noAcknowledgedWriteIsLostAndNoWatcherListsAgain() throws Exception {
        List<EtcdProcess> members = EtcdProcess.three(directory);
        List<String> addresses = members.stream().map(member -> member.address).toList();
        ExecutorService clients = Executors.newFixedThreadPool(2);
        try (EmbeddedCluster cluster = EmbeddedCluster.start(
                        EmbeddedClusterOptions.ofNodes(3).withShards(1).withServerSetting("etcd.port", "0"));
                TcpProxy proxy = new TcpProxy(addresses);
                CommandRun server = start(
                        "kube-apiserver",
                        "--etcd-servers http://" + proxy.address() + " --secure-port " + port
                                + " --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none"
                                + " --tls-cert-file DIR/api.pem --tls-private-key-file DIR/key.pem --token-auth-file DIR/tokens"
                                + " --service-account-key-file DIR/key.pem --service-account-signing-key-file DIR/key.pem"
                                + " --service-account-issuer ringkv --service-cluster-ip-range 127.1.0.0/24")) {
            EmbeddedCluster.await(
                    PATIENCE,
                    () -> get("/readyz").equals("ok")
                            && get("/api/v1/namespaces/default").contains("Active"),
                    server::said);
            // Without a version, the API server first waits for its cache to reach etcd's newest
            // revision, and ends the watch with a timeout if the resource stays quiet.
            Stream<String> events = http.send(
                            request(OBJECTS + "?watch=1&resourceVersion=0").build(),
                            HttpResponse.BodyHandlers.ofLines())
                    .body();
            Future<?> watcher = clients.submit(() -> events.forEach(event -> watched.addAll(namesIn(event))));
            Future<Duration> pause = clients.submit(this::write);
            awaitWrites(100);
            List<String> lists = cacheStarts();

            try (RunningMirror mirror = new RunningMirror(cluster, "--from-etcd " + String.join(",", addresses))) {
                mirror.await("default", keyspace -> true);
                awaitWrites(100);
                System.out.print(command(cluster, 0, "keyspace promote"));
                proxy.switchTo(cluster.runningServers().stream()
                        .map(node -> EtcdctlIT.address(cluster, node))
                        .toList());
                members.forEach(EtcdProcess::close);
                mirror.awaitEnd();
            }
            awaitWrites(300);
            isWriting.set(false);
            System.out.println("The longest pause among " + acknowledged.size() + " writes took "
                    + pause.get().toMillis() + " ms.");

            EmbeddedCluster.await(PATIENCE, () -> watched.containsAll(acknowledged) || watcher.isDone(), server::said);
            assertThat(watcher).isNotDone();
            assertThat(namesIn(get(OBJECTS))).containsAll(acknowledged);
            try (PortClient store =
                    new PortClient(cluster, cluster.runningServers().get(0), "etcd")) {
                assertThat(store.all().getKvsList().stream()
                                .map(key -> key.getKey().toStringUtf8().replace("/registry/configmaps/default/", "")))
                        .containsAll(acknowledged);
            }
            // A consistent list of a quiet resource needs the progress of its resumed watch.
            assertThat(get("/api/v1/services")).contains("\"kubernetes\"");
            assertThat(cacheStarts()).as(server::said).isNotEmpty().containsAll(lists);
            assertThat(server.said()).doesNotContain("has been compacted");
        } finally {
            isWriting.set(false);
            clients.shutdownNow();
            members.forEach(EtcdProcess::close);
        }
    }

    /** Returns the longest time between two acknowledged writes. */
    private Duration write() throws IOException, InterruptedException {
        long longest = 0;
        long last = System.nanoTime();
        for (int number = 0; isWriting.get(); number++) {
            String name = "written-" + number;
            HttpRequest create = request(OBJECTS)
                    .header("Content-Type", "application/json")
                    .POST(HttpRequest.BodyPublishers.ofString("{\"metadata\":{\"name\":\"" + name + "\"}}"))
                    .build();
            if (http.send(create, HttpResponse.BodyHandlers.discarding()).statusCode() == 201) {
                acknowledged.add(name);
                longest = Math.max(longest, System.nanoTime() - last);
                last = System.nanoTime();
            }
        }
        return Duration.ofNanos(longest);
    }

    private void awaitWrites(int more) {
        int wanted = acknowledged.size() + more;
        EmbeddedCluster.await(PATIENCE, () -> acknowledged.size() >= wanted, () -> wanted + " writes");
    }

    /** How often the API server has listed each resource to fill its cache. */
    private List<String> cacheStarts() {
        return get("/metrics")
                .lines()
                .filter(line -> line.startsWith("apiserver_watch_cache_initializations_total"))
                .toList();
    }

    private static List<String> namesIn(String json) {
        return NAME.matcher(json).results().map(found -> found.group(1)).toList();
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + path))
                .header("Authorization", "Bearer secret");
    }

    /** Returns the body, or nothing if the server does not answer. */
    private String get(String path) {
        return http.sendAsync(request(path).timeout(PortClient.WAIT).build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(HttpResponse::body)
                .exceptionally(failure -> "")
                .join();
    }

    /** In the words, DIR stands for the test's directory. */
    private CommandRun start(String program, String words) {
        List<String> command =
                new ArrayList<>(List.of(Prerequisites.program(program).toString()));
        command.addAll(List.of(words.replace("DIR/", directory + "/").split(" ", -1)));
        return CommandRun.start(directory, Map.of(), command);
    }
}
