package io.ringkv.testing.access;

import static io.ringkv.testing.access.KeyedNodes.address;
import static io.ringkv.testing.access.KeyedNodes.awaitAuthentication;
import static io.ringkv.testing.access.KeyedNodes.connect;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.Bytes;
import io.ringkv.client.ReadOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.node.NodeProcess;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.rpc.tls.TlsFiles;
import io.ringkv.rpc.tls.TlsMaterial;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.Certificate;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One secret secures a cluster from its first moment, and for as long as it runs. */
final class ClusterKeyIT {
    private static final Bytes KEY = Bytes.utf8("k");
    private static final String METRICS = "GET /metrics HTTP/1.0\r\n\r\n";
    private static final ReadOptions READ = ReadOptions.defaults().withTimeout(Calls.WAIT);
    private static final WriteOptions WRITE = WriteOptions.defaults().withTimeout(Calls.WAIT);

    private final Path root;
    private final Path key;
    private final Path admin;
    private final Path stranger;
    private final Map<String, String> environment = new HashMap<>();

    @AutoClose
    private final KeyedNodes nodes;

    ClusterKeyIT(@TempDir Path root) {
        this.root = root;
        this.nodes = new KeyedNodes(root);
        this.key = root.resolve("ringkv/prod/cluster.key");
        this.admin = key.resolveSibling("admin.pem");
        this.stranger = key.resolveSibling("ca.crt");
        environment.put("XDG_CONFIG_HOME", root.toString());
        assertThat(run(0, "init prod --peers kv1,kv2:9000")).contains("Wrote " + key);
    }

    @Test
    void initWritesAProfileAndReplacesNothing() throws IOException {
        String before = Files.readString(key);

        assertThat(root.resolve("ringkv/profiles/prod.conf")).content().contains("endpoints = kv1:7400,kv2:9000\n");
        assertThat(run(0, "init prod --peers kv1,kv2:9000"))
                .contains("Kept " + key)
                .doesNotContain("Wrote");
        assertThat(run(2, "init prod --peers other")).contains("may be that of another cluster");
        assertThat(run(2, "init default --peers kv1")).contains("every command");
        assertThat(run(0, "tls issue --user ada --dir " + key.getParent())).contains("ada.crt");
        assertThat(key).hasContent(before);
    }

    @Test
    void onlyMembersAreServedUntilTheFirstAdminExists() {
        NodeProcess node = nodes.start(
                "n1",
                Map.of(
                        "key",
                        key.toString(),
                        "auth.first-admins",
                        "",
                        "resp.port",
                        "0",
                        "etcd.port",
                        "0",
                        "start-timeout",
                        "0s"));
        String member = " --cluster-key " + key + " --endpoints " + address(node);
        run(0, "put k secret --timeout 60s" + member);
        assertThat(node.server().access().policy().isEnabled()).isFalse();

        try (RingKvClient anonymous = connect(node, stranger)) {
            assertThat(Calls.outcome(anonymous.get(KEY, READ))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
        assertThat(firstLine(node, "http", "GET /v1/kv/k HTTP/1.0\r\n\r\n")).contains(" 401 ");
        assertThat(firstLine(node, "http", METRICS)).contains(" 401 ");
        assertThat(firstLine(node, "etcd", METRICS)).contains(" 401 ");
        assertThat(firstLine(node, "etcd", "GET /livez HTTP/1.0\r\n\r\n")).contains(" 200 ");
        assertThat(firstLine(node, "http", "GET /livez HTTP/1.0\r\n\r\n")).contains(" 200 ");
        assertThat(firstLine(node, "resp", "GET k\r\n")).contains("NOAUTH");
        assertThat(firstLine(node, "etcd", "POST /v3/kv/put HTTP/1.0\r\nContent-Length: 14\r\n\r\n{\"key\":\"aw==\"}"))
                .contains(" 400 ");

        run(0, "user add admin --role admin --no-password --certificate" + member);
        awaitAuthentication(node);
        try (RingKvClient client = connect(node, admin)) {
            assertThat(client.blocking().get(KEY, READ).value()).contains(Bytes.utf8("secret"));
        }
        assertThat(firstLine(node, "etcd", admin, METRICS)).contains(" 200 ");
        String token = run(0, "user token admin scraper" + member)
                .lines()
                .filter(line -> !line.contains(" "))
                .findFirst()
                .orElseThrow();
        assertThat(firstLine(node, "etcd", "GET /metrics HTTP/1.0\r\nAuthorization: Bearer " + token + "\r\n\r\n"))
                .contains(" 200 ");
    }

    @Test
    void aNodeJoinsOnlyWithTheKeyAndNoWriteFailsThroughThreeRenewals() throws IOException {
        Map<String, String> shortLived = Map.of("key", key.toString(), "tls.lifetime", "10s");
        NodeProcess first = nodes.start("n1", shortLived);
        run(0, "init --dir " + root.resolve("other"));
        NodeProcess foreign = nodes.start(
                "foreign", Map.of("key", root.resolve("other/cluster.key").toString(), "join", address(first)));
        Map<String, String> joining = new HashMap<>(shortLived);
        joining.put("join", address(first));
        NodeProcess second = nodes.start("n2", joining);

        Set<Certificate> shown = new HashSet<>();
        long writes = 0;
        while (shown.size() <= 3) {
            // Only a new connection sees the certificates.
            try (RingKvClient client = connect(second, admin);
                    SSLSocket socket = socketTo(second, "http", null)) {
                assertThat(client.blocking().increment(KEY, 1, WRITE).value()).isEqualTo(++writes);
                shown.add(socket.getSession().getPeerCertificates()[0]);
            }
        }

        assertThat(run(0, "doctor --timeout 60s --cluster-key " + key + " --endpoints " + address(first)))
                .containsPattern("certificates +ok")
                .containsPattern("authentication +ok");
        assertThat(foreign.server().clusterId()).isNull();
        assertThat(foreign.startState().toString()).contains("another cluster key");
    }

    @Test
    void theHolderOfTheKeyIsNeverLockedOutAndARevokedAdminStaysOut() {
        NodeProcess node = nodes.start("n1", Map.of("key", key.toString()));
        awaitAuthentication(node);
        environment.put("RINGKV_DEFAULT_KEY", root.resolve("absent") + "," + key);
        String there = " --timeout 60s --endpoints " + address(node);
        assertThat(run(10, "auth disable" + there)).contains("auth.mode optional");
        run(0, "user add lost --role admin --no-password --certificate" + there);
        run(0, "user certificate admin --off" + there);

        nodes.stop(node);
        NodeProcess again = nodes.start("n1", Map.of("key", key.toString()));

        run(0, "put k v --timeout 60s --endpoints " + address(again));
        try (RingKvClient revoked = connect(again, admin)) {
            assertThat(Calls.outcome(revoked.get(KEY, READ))).isEqualTo(ErrorCode.UNAUTHENTICATED);
        }
    }

    @Test
    void aServiceMakesItsKeyOnlyWhenItIsNewAndAnOpenBackupIsRestoredClosed() throws IOException {
        Path own = root.resolve("keys/cluster.key");
        Path backup = root.resolve("backup");
        Files.createDirectory(
                root.resolve("open"),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-x---")));
        NodeProcess open = nodes.start("open", Map.of());
        run(0, "put k v --timeout 60s --endpoints " + address(open));
        run(0, "user add ann --no-password --endpoints " + address(open));
        run(0, "backup create " + backup + " --endpoints " + address(open));
        nodes.stop(open);
        assertThat(Files.getPosixFilePermissions(root.resolve("open")))
                .isEqualTo(PosixFilePermissions.fromString("rwx------"));

        assertThatThrownBy(() -> nodes.start("open", Map.of("default-key", own.toString())))
                .hasMessageContainingAll("ringkv init", "tls.mode to off");
        assertThat(own).doesNotExist();

        NodeProcess restored = nodes.start("new", Map.of("default-key", own.toString(), "restore", backup.toString()));
        awaitAuthentication(restored);
        assertThat(restored.server().access().policy().hasUser("ann")).isTrue();
        try (RingKvClient client = connect(restored, own.resolveSibling("admin.pem"))) {
            assertThat(client.blocking().get(KEY, READ).value()).contains(Bytes.utf8("v"));
        }
    }

    @Test
    void aCertificateForOneKeyspaceIsNotThatOfTheClustersAdmin() throws IOException {
        NodeProcess node = nodes.start(
                "n1",
                Map.of("key", key.toString(), "etcd.port", "0", "tls.hosts", "lb.example.com", "start-timeout", "0s"));
        awaitAuthentication(node);
        run(0, "status --wait ready --cluster-key " + key + " --endpoints " + address(node));
        run(0, "tls issue --user admin --name bound --keyspace-id 5f0c9a7e31b2d483 --dir " + key.getParent());
        Path bound = Files.writeString(
                key.resolveSibling("bound.pem"),
                Files.readString(key.resolveSibling("bound.crt")) + Files.readString(key.resolveSibling("bound.key")));

        Map.of(
                        "http", "GET /v1/status HTTP/1.0\r\nHost: lb.example.com\r\n\r\n",
                        "etcd", "POST /v3/kv/put HTTP/1.0\r\nContent-Length: 14\r\n\r\n{\"key\":\"aw==\"}")
                .forEach((port, request) -> {
                    assertThat(firstLine(node, port, admin, request)).contains(" 200 ");
                    assertThat(firstLine(node, port, bound, request)).containsPattern(" 40[01] ");
                });
    }

    @Test
    void theKeyIsEnoughForACommandWhenClientsSeeAnotherCertificate() {
        Path shown = root.resolve("public");
        run(0, "tls init --hosts 127.0.0.1 --dir " + shown);
        NodeProcess node = nodes.start(
                "n1",
                Map.of(
                        "key", key.toString(),
                        "tls.public-cert-file", shown.resolve("member.crt").toString(),
                        "tls.public-key-file", shown.resolve("member.key").toString()));
        String there = " --timeout 60s --endpoints " + address(node);

        run(0, "put k v --cluster-key " + key + there);

        assertThat(run(0, "get k --cluster-key " + key + " --tls-ca " + shown.resolve("ca.crt") + there))
                .isEqualToIgnoringNewLines("v");
    }

    @Test
    void theFilesOfTlsInitImplyAuthenticationToo() {
        Path files = root.resolve("tls");
        run(0, "tls init --hosts 127.0.0.1 --dir " + files);
        NodeProcess node = nodes.start(
                "n1",
                Map.of(
                        "tls.ca-file", files.resolve("ca.crt").toString(),
                        "tls.cert-file", files.resolve("member.crt").toString(),
                        "tls.key-file", files.resolve("member.key").toString()));
        String anonymous = " --timeout 60s --endpoints " + address(node) + " --tls-ca " + files.resolve("ca.crt");

        run(
                0,
                "put k v" + anonymous + " --tls-cert " + files.resolve("client.crt") + " --tls-key "
                        + files.resolve("client.key"));

        assertThat(run(7, "get k" + anonymous)).contains("UNAUTHENTICATED");
    }

    private SSLSocket socketTo(NodeProcess node, String portName, @Nullable Path certificate) throws IOException {
        SSLContext context = new TlsFiles<>(stranger, certificate, certificate, TlsMaterial::jdkContext).current();
        HostPort port = HostPort.parse(
                Objects.requireNonNull(node.server().gateway().addresses().get(portName)));
        return (SSLSocket) context.getSocketFactory().createSocket(port.host(), port.port());
    }

    private String firstLine(NodeProcess node, String portName, String request) {
        return firstLine(node, portName, null, request);
    }

    private String firstLine(NodeProcess node, String portName, @Nullable Path certificate, String request) {
        try (SSLSocket socket = socketTo(node, portName, certificate)) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
                    .readLine();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String run(int exitCode, String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(), out, out, environment, false, false, RingKvClient::connect, false);
        int actual = Main.run(context, command.split(" ", -1));
        assertThat(actual).as("%s: %s", command, out).isEqualTo(exitCode);
        return out.toString(StandardCharsets.UTF_8);
    }
}
