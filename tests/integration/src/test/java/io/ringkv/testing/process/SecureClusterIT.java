package io.ringkv.testing.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.cli.Main;
import io.ringkv.cli.command.CliContext;
import io.ringkv.client.RingKvClient;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.process.tls.CertificateDirectory;
import io.ringkv.testing.cluster.EmbeddedCluster;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code scripts/cluster up --secure}, as openssl, curl, redis-cli and the command line see it. */
@Tag("system")
@Tag("exclusive")
final class SecureClusterIT {
    private static final String SCRIPT =
            SourceTree.path("scripts/cluster").toAbsolutePath().toString();
    private static final int BASE = ClusterPorts.freeBase("127.0.0.1");
    private static final int MANAGER = BASE + ClusterPorts.MANAGERS_OFFSET;

    /** The files of certificates that no port accepts. */
    private static final List<String> INVALID = List.of("cluster/tls/expired", "other/client");

    private static final String CLIENT = "cluster/tls/client";
    private static final String EVE = "cluster/tls/eve";

    /** Passes the handshake, but names no user. */
    private static final String NOBODY = "cluster/tls/nobody";

    private static final String PASSWORD = "password-of-ann";
    private static final String MEMBER = "cluster/tls/member";
    private static final Map<String, String> EXPORTED = new HashMap<>();

    @TempDir
    @SuppressWarnings("NullAway.Init") // set by JUnit
    private static Path root;

    private record Result(int exitCode, String text) {}

    @BeforeAll
    static void start() {
        List.of("openssl", "curl", "redis-cli").forEach(Prerequisites::program);
        Result up = shell("RINGKV_HEAP=192m RINGKV_JAVA_OPTS=-XX:TieredStopAtLevel=1 RINGKV_RESP_PORT=+4"
                + " RINGKV_JSON_PORT=+5 RINGKV_TLS_CLIENT_CERT=required '" + SCRIPT
                + "' up --secure --servers 1 --managers 1 --dir cluster --base-port " + BASE);
        assertThat(up.exitCode).as(up.text).isZero();
        Pattern.compile("(RINGKV_\\w+)=(\\S+)")
                .matcher(up.text)
                .results()
                .forEach(variable -> EXPORTED.put(variable.group(1), variable.group(2)));
        new CertificateDirectory(
                        root.resolve("cluster/tls"), Instant.now().minus(Duration.ofDays(2)), new SecureRandom())
                .issueClient("expired", "admin", Duration.ofDays(1));
        assertThat(ringkv("tls init --hosts 127.0.0.1 --dir " + root.resolve("other")).exitCode)
                .isZero();
        signInByCertificate();
    }

    private static void signInByCertificate() {
        new CertificateDirectory(root.resolve("cluster/tls"), Instant.now(), new SecureRandom())
                .issueClient("eve", "eve", Duration.ofDays(1));
        String eve = flags("--tls-", root.resolve("cluster/tls/eve").toString());
        assertThat(ringkv("auth status").text).contains("You are admin, an admin, over TLS");
        assertThat(ringkv("get k" + eve).text).contains("UNAUTHENTICATED");
        Result added = ringkv("user add eve --no-password --certificate"
                + flags("--tls-", root.resolve(MEMBER).toString()));
        assertThat(added.exitCode).as(added.text).isZero();
        EmbeddedCluster.await(
                Duration.ofSeconds(60),
                () -> ringkv("get k" + eve).text.contains("PERMISSION_DENIED"),
                () -> "eve is unknown");
        new CertificateDirectory(root.resolve("cluster/tls"), Instant.now(), new SecureRandom())
                .issueClient("nobody", "nobody", Duration.ofDays(1));
        shell("echo " + PASSWORD + " >password");
        assertThat(ringkv("user add ann --role admin --new-password-file " + root.resolve("password")).exitCode)
                .isZero();
        EmbeddedCluster.await(
                Duration.ofSeconds(60),
                () -> ringkv("auth status").text.contains("All servers"),
                () -> "a server is behind");
    }

    @AfterAll
    static void stop() {
        shell("'" + SCRIPT + "' destroy --yes --dir cluster");
    }

    @Test
    void thePeerAndRaftPortsAcceptOnlyMembers() {
        for (int port : List.of(BASE + 1, BASE + 2, MANAGER + 1, MANAGER + 2)) {
            assertThat(http2(port, MEMBER)).as("port %d", port).isTrue();
            for (String certificate : List.of("", CLIENT, INVALID.get(0), "other/member")) {
                assertThat(http2(port, certificate))
                        .as("%s on port %d", certificate, port)
                        .isFalse();
            }
        }
    }

    @Test
    void theClientPortsAcceptOnlyValidCertificates() {
        for (int port : List.of(BASE, MANAGER)) {
            assertThat(http2(port, CLIENT)).isTrue();
            assertThat(http2(port, "")).isFalse();
            INVALID.forEach(certificate ->
                    assertThat(http2(port, certificate)).as(certificate).isFalse());
        }
    }

    @Test
    void curlIsServedOnlyWithAValidCertificate() {
        for (int port : List.of(BASE + 3, MANAGER + 3)) {
            String url = "://127.0.0.1:" + port + "/v1/kv/curl";
            String curl = "curl -sS --noproxy '*' -m 60 --cacert cluster/tls/ca.crt https" + url;

            shell(curl + flags("--", CLIENT) + " -X PUT -d " + port);

            assertThat(shell(curl + flags("--", CLIENT)).text).contains(Integer.toString(port));
            assertThat(shell(curl).exitCode).isNotZero();
            INVALID.forEach(certificate ->
                    assertThat(shell(curl + flags("--", certificate)).exitCode).isNotZero());
            assertThat(shell(curl + flags("--", CLIENT) + " --cacert other/ca.crt").text)
                    .contains("(60)");
            assertThat(shell("curl -sS --noproxy '*' -m 60 http" + url).text).contains("TLS_REQUIRED");
        }
    }

    @Test
    void redisCliIsServedOnlyWithAValidCertificate() {
        String plaintext = "redis-cli -h 127.0.0.1 -p " + (BASE + 4);
        String redis = plaintext + " --tls --cacert cluster/tls/ca.crt";

        assertThat(shell(redis + flags("--", CLIENT) + " set redis right").text).contains("OK");
        shell(redis + " set redis wrong");
        INVALID.forEach(certificate -> shell(redis + flags("--", certificate) + " set redis wrong"));
        assertThat(shell(plaintext + " set redis wrong").text).contains("requires TLS");

        assertThat(shell(redis + flags("--", CLIENT) + " get redis").text).contains("right");
    }

    @Test
    void curlAndRedisCliAreServedOnlyAsAUserWithTheRight() {
        String curl = "curl -sSi --noproxy '*' -m 60 --cacert cluster/tls/ca.crt -d 1 https://127.0.0.1:" + (BASE + 3)
                + "/v1/kv/users";
        assertThat(shell(curl + flags("--", NOBODY)).text).contains("1.1 401", "WWW-Authenticate: Basic");
        assertThat(shell(curl + flags("--", EVE)).text).contains("1.1 403");
        assertThat(shell(curl + flags("--", CLIENT) + " -u ann:wrong").text).contains("1.1 401");
        assertThat(shell(curl + flags("--", NOBODY) + " -u ann:" + PASSWORD).text)
                .contains("1.1 200");

        String redis = "redis-cli -h 127.0.0.1 -p " + (BASE + 4) + " --tls --cacert cluster/tls/ca.crt";
        String asAnn = redis + flags("--", NOBODY) + " --user ann";
        assertThat(shell(redis + flags("--", NOBODY) + " get users").text).contains("NOAUTH");
        assertThat(shell(redis + flags("--", EVE) + " get users").text).contains("NOPERM");
        assertThat(shell("REDISCLI_AUTH=wrong " + asAnn + " get users").text).contains("WRONGPASS");
        assertThat(shell("REDISCLI_AUTH=" + PASSWORD + " " + asAnn + " -3 incr users").text)
                .isEqualTo("2\n");
        assertThat(shell("cat cluster/*/log cluster/*/audit.log").text).doesNotContain(PASSWORD);
    }

    @Test
    void theJsonLinesPortAnswersOverTls() {
        ringkv("put json lines");

        assertThat(exchange(BASE + 5, flags("-", CLIENT), "{\"op\":\"get\",\"key\":\"json\"}\\n", "head -n 1"))
                .contains("lines");
    }

    @Test
    void theCommandLineWorksWithTheExportedVariablesAndSaysWhyItIsRefused() {
        assertThat(ringkv("put cli secure").exitCode).isZero();
        assertThat(ringkv("replicas cli").text).contains("leader");
        assertThat(ringkv("doctor").text).containsPattern("tls +ok").containsPattern("certificates +ok");
        assertThat(ringkv("get cli --timeout 3s --tls-ca off").text).contains("TLS");
        assertThat(ringkv("get cli --tls-cert " + root.resolve(INVALID.get(0) + ".crt")).text)
                .contains("has expired");
        assertThat(shell("grep -h ERROR cluster/*/log").text).isEmpty();
    }

    /** Whether the port answers the preface of HTTP/2. With TLS 1.3, a refusal comes after the client's handshake. */
    private static boolean http2(int port, String certificate) {
        String preface = "PRI * HTTP/2.0\\r\\n\\r\\nSM\\r\\n\\r\\n\\0\\0\\0\\4\\0\\0\\0\\0\\0";
        return exchange(port, " -alpn h2" + flags("-", certificate), preface, "head -c 9 | wc -c")
                .strip()
                .equals("9");
    }

    /** Sends a request with {@code openssl s_client}, and ends the connection when the reader has enough. */
    private static String exchange(int port, String flags, String request, String reader) {
        return shell("printf '" + request + "' >request; rm -f reply; mkfifo reply;"
                        + " openssl s_client -quiet -verify_return_error -CAfile cluster/tls/ca.crt -verify_ip 127.0.0.1"
                        + " -connect 127.0.0.1:" + port + flags + " <request >reply 2>/dev/null &"
                        + " <reply " + reader + "; kill $! 2>/dev/null")
                .text;
    }

    private static String flags(String dashes, String certificate) {
        return certificate.isEmpty()
                ? ""
                : " " + dashes + "cert " + certificate + ".crt " + dashes + "key " + certificate + ".key";
    }

    private static Result shell(String command) {
        try (CommandRun run =
                CommandRun.start(root, Map.of(), List.of("bash", "-c", "cd \"$0\"; " + command, root.toString()))) {
            return new Result(run.exitCode(), run.out() + run.err());
        }
    }

    private static Result ringkv(String command) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CliContext context = new CliContext(
                InputStream.nullInputStream(), out, out, EXPORTED, false, false, RingKvClient::connect, false);
        int exitCode = Main.run(context, ("--timeout 60s " + command).split(" ", -1));
        return new Result(exitCode, out.toString(StandardCharsets.UTF_8));
    }
}
