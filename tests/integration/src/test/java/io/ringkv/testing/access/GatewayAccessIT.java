package io.ringkv.testing.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.client.Credentials;
import io.ringkv.gateway.api.JsonLinesProtocol;
import io.ringkv.gateway.resp.RespCommands;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tries every route, JSON operation and Redis command without credentials, without the right, and with it. The user bob
 * has the keys below {@code app/}, and eve has others.
 */
@Tag("system")
@SuppressWarnings("NullAway.Init") // set by JUnit and start()
final class GatewayAccessIT {
    private static final String PASSWORD = "pässword:of-ann";

    /** Each table has a name, who may use it, and a request. The lines run in order. */
    private static final String ROUTES = """
            GET /livez                | ANYBODY | /livez
            GET /readyz               | ANYBODY | /readyz
            GET /openapi.json         | ANYBODY | /openapi.json
            GET /                     | ANYBODY | /
            GET /metrics              | USER    | /metrics
            GET /console/cluster      | USER    | /console/cluster
            GET /v1/status            | USER    | /v1/status
            PUT /v1/kv/{key}          | OWNER   | /v1/kv/app/h 1
            POST /v1/kv/{key}         | OWNER   | /v1/kv/app/h?lease=LEASE 1
            GET /v1/kv/{key}          | OWNER   | /v1/kv/app/h
            GET /console/key          | OWNER   | /console/key?key=app/h
            GET /console/keys         | OWNER   | /console/keys?prefix=app/
            GET /console/entry        | OWNER   | /console/entry?key=app/h
            DELETE /console/entry     | OWNER   | /console/entry?key=app/edited&revision=0
            PUT /console/entry        | OWNER   | /console/entry?key=app/edited&revision=0 v
            GET /console/leases       | USER    | /console/leases
            POST /v1/increment/{key}  | OWNER   | /v1/increment/app/h
            POST /v1/batch            | OWNER   | /v1/batch {"operations":[{"op":"increment","key":"app/h"}]}
            POST /v1/txn              | OWNER   | /v1/txn {"operations":[{"op":"increment","key":"app/h"},{"op":"delete","key":"app/i"}]}
            GET /v1/scan              | OWNER   | /v1/scan?prefix=app/
            GET /v1/count             | OWNER   | /v1/count?prefix=app/&snapshot=SNAPSHOT
            POST /v1/snapshots        | OWNER   | /v1/snapshots {"prefixes":["app/"]}
            PUT /v1/snapshots/{snapshot} | USER | /v1/snapshots/SNAPSHOT
            DELETE /v1/snapshots/{snapshot} | USER | /v1/snapshots/SNAPSHOT
            GET /v1/watch/{key}       | OWNER   | /v1/watch/app/?prefix
            GET /v1/history/{key}     | OWNER   | /v1/history/app/h
            GET /v1/ttl/{key}         | OWNER   | /v1/ttl/app/h
            DELETE /v1/kv/{key}       | OWNER   | /v1/kv/app/h
            DELETE /v1/prefix/{prefix} | OWNER  | /v1/prefix/app/h
            PUT /v1/keyspaces/{name}  | ADMIN   | /v1/keyspaces/tenant
            PATCH /v1/keyspaces/{name} | ADMIN  | /v1/keyspaces/tenant {"maxRate":5}
            GET /v1/keyspaces/{name}  | ADMIN   | /v1/keyspaces/tenant
            GET /v1/keyspaces         | ADMIN   | /v1/keyspaces
            GET /metrics/keyspaces/{name} | USER | /metrics/keyspaces/tenant
            DELETE /v1/keyspaces/{name} | ADMIN | /v1/keyspaces/absent
            POST /v1/leases           | USER    | /v1/leases
            GET /v1/leases            | USER    | /v1/leases
            PUT /v1/leases/{lease}    | OWNER   | /v1/leases/LEASE
            DELETE /v1/leases/{lease} | OWNER   | /v1/leases/LEASE
            """;

    private static final String OPERATIONS = """
            auth         | ANYBODY | ,"token":"TOKEN"
            ping         | USER    |
            status       | USER    |
            grant        | USER    |
            leases       | USER    |
            put          | OWNER   | ,"key":"app/j","value":"1"
            get          | OWNER   | ,"key":"app/j"
            increment    | OWNER   | ,"key":"app/j","idempotencyKey":"json"
            batch        | OWNER   | ,"operations":[{"op":"increment","key":"app/j"}]
            txn          | OWNER   | ,"operations":[{"op":"get","key":"app/j"}]
            scan         | OWNER   | ,"prefix":"app/"
            history      | OWNER   | ,"key":"app/j"
            count        | OWNER   | ,"prefix":"app/"
            openSnapshot | OWNER   | ,"prefixes":["app/"]
            renewSnapshot | USER   | ,"snapshot":"SNAPSHOT"
            closeSnapshot | USER   | ,"snapshot":"SNAPSHOT"
            ttl          | OWNER   | ,"key":"app/j"
            delete       | OWNER   | ,"key":"app/j"
            deletePrefix | OWNER   | ,"prefix":"app/j"
            renew        | OWNER   | ,"lease":"LEASE"
            revoke       | OWNER   | ,"lease":"LEASE"
            """;

    private static final String COMMANDS = """
            AUTH      | ANYBODY | AUTH TOKEN
            QUIT      | ANYBODY | QUIT
            HELLO     | USER    | HELLO 3
            PING      | USER    | PING
            ECHO      | USER    | ECHO a
            CLIENT    | USER    | CLIENT ID
            SELECT    | USER    | SELECT 0
            COMMAND   | USER    | COMMAND
            CONFIG    | USER    | CONFIG GET save
            INFO      | USER    | INFO
            MULTI     | USER    | MULTI
            DISCARD   | USER    | MULTI;DISCARD
            UNWATCH   | USER    | UNWATCH
            EXEC      | OWNER   | MULTI;SET app/r 1;INCR app/s;EXEC
            WATCH     | OWNER   | WATCH app/r
            SET       | OWNER   | SET app/r 1
            SETEX     | OWNER   | SETEX app/r 900 1
            PSETEX    | OWNER   | PSETEX app/r 900000 1
            SETNX     | OWNER   | SETNX app/r 1
            MSET      | OWNER   | MSET app/r 1 app/s 1 app/t 1 app/u 1
            MSETNX    | OWNER   | MSETNX app/r 1 app/s 1
            GET       | OWNER   | GET app/r
            MGET      | OWNER   | MGET app/r app/s
            EXISTS    | OWNER   | EXISTS app/r
            INCR      | OWNER   | INCR app/r
            DECR      | OWNER   | DECR app/r
            INCRBY    | OWNER   | INCRBY app/r 2
            DECRBY    | OWNER   | DECRBY app/r 2
            EXPIRE    | OWNER   | EXPIRE app/r 900
            PEXPIRE   | OWNER   | PEXPIRE app/r 900000
            TTL       | OWNER   | TTL app/r
            PTTL      | OWNER   | PTTL app/r
            PERSIST   | OWNER   | PERSIST app/r
            EXPIREAT  | OWNER   | EXPIREAT app/r 1
            PEXPIREAT | OWNER   | PEXPIREAT app/s 1
            DEL       | OWNER   | DEL app/t app/u
            SCAN      | OWNER   | SCAN 0 MATCH app/*
            DBSIZE    | ADMIN   | DBSIZE
            TIME      | USER    | TIME
            SCRIPT    | USER    | SCRIPT LOAD ""
            TYPE      | OWNER   | TYPE app/r
            TOUCH     | OWNER   | TOUCH app/r
            UNLINK    | OWNER   | UNLINK app/r
            GETSET    | OWNER   | GETSET app/r 1
            GETEX     | OWNER   | GETEX app/r
            STRLEN    | OWNER   | STRLEN app/r
            APPEND    | OWNER   | APPEND app/r 1
            GETRANGE  | OWNER   | GETRANGE app/r 0 1
            SUBSTR    | OWNER   | SUBSTR app/r 0 1
            SETRANGE  | OWNER   | SETRANGE app/r 0 1
            INCRBYFLOAT | OWNER   | INCRBYFLOAT app/r 1
            EXPIRETIME | OWNER   | EXPIRETIME app/r
            PEXPIRETIME | OWNER   | PEXPIRETIME app/r
            COPY      | OWNER   | COPY app/r app/s
            RENAMENX  | OWNER   | RENAMENX app/r app/s
            RENAME    | OWNER   | RENAME app/r app/s
            GETDEL    | OWNER   | GETDEL app/s
            KEYS      | OWNER   | KEYS app/*
            EVAL      | OWNER   | EVAL "redis.pcall('del','app/r')" 0
            EVAL_RO   | OWNER   | EVAL_RO "redis.call('get','app/r')" 0
            EVALSHA   | OWNER   | EVALSHA da39a3ee5e6b4b0d3255bfef95601890afd80709 1 app/r
            EVALSHA_RO | OWNER   | EVALSHA_RO da39a3ee5e6b4b0d3255bfef95601890afd80709 1 app/r
            FLUSHDB   | ADMIN   | FLUSHDB
            FLUSHALL  | ADMIN   | FLUSHALL
            """;

    @TempDir
    private static Path directory;

    private static EmbeddedCluster cluster;
    private static Calls calls;
    private static Credentials admin;
    private static Credentials bob;
    private static Credentials eve;
    private static String earlyLease;
    private static String earlyIncrement;

    private enum Who {
        ANYBODY,
        USER,
        OWNER,
        ADMIN
    }

    private record Rule(Who who, String request) {}

    private interface Attempt {
        String send(String name, String request, @Nullable Credentials who);
    }

    @BeforeAll
    static void start() throws IOException {
        cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
                .withManagers(1)
                .withShards(2)
                .withDirectory(directory)
                .withServerSetting("resp.port", "0")
                .withServerSetting("gateway-threads", "3")
                .withServerSetting("resp.flush-all", "allow")
                .withServerSetting("json.port", "0"));
        calls = new Calls(cluster);
        bob = cluster.addUser("bob", "app/");
        eve = cluster.addUser("eve", "eve/");
        earlyLease = lease();
        earlyIncrement = incrementOnce(bob, "app/once");
        admin = cluster.enableAuthentication();
        change("user add ann --role bob --new-password-file " + Files.writeString(directory.resolve("ann"), PASSWORD));
    }

    @AfterAll
    static void stop() {
        calls.close();
        cluster.close();
    }

    @Test
    void everyRouteHasARuleAndKeepsIt() {
        Map<String, Rule> rules = rules(ROUTES);
        List<String> routes = cluster.server("s1").gateway().routes().list();
        routes.stream()
                .filter(route -> route.matches("GET /console/\\w+\\.(js|css|svg)"))
                .forEach(route -> rules.put(route, new Rule(Who.ANYBODY, route.substring("GET ".length()))));
        assertThat(rules.keySet()).hasSameElementsAs(routes);
        assertThat(cluster.manager("m1").gateway().routes().list()).hasSameElementsAs(routes);

        check(
                rules,
                "(?s)^HTTP/1.1 401.*WWW-Authenticate: .*Bearer",
                "^HTTP/1.1 403",
                "^HTTP/1.1 20[01]",
                (name, request, who) -> {
                    String[] parts = (request + " ").split(" ", -1);
                    try (Line line = new Line("http")) {
                        return line.send(head(name.split(" ", -1)[0] + " " + parts[0], who) + "Content-Length: "
                                        + parts[1].length() + "\r\n\r\n" + parts[1])
                                .until("X-Frame-Options");
                    }
                });
    }

    @Test
    void everyJsonOperationHasARuleAndKeepsIt() {
        Map<String, Rule> rules = rules(OPERATIONS);
        assertThat(rules.keySet()).hasSameElementsAs(JsonLinesProtocol.OPERATIONS);

        check(
                rules,
                "UNAUTHENTICATED",
                "PERMISSION_DENIED",
                "(?s)^(?!.*\"error\").+",
                (name, request, who) -> exchange(
                        "json",
                        (who == null ? "" : "{\"op\":\"auth\",\"token\":\"" + token(who) + "\"}\n") + "{\"op\":\""
                                + name + "\"" + request + "}\n"));
    }

    @Test
    void everyRedisCommandHasARuleAndKeepsIt() {
        Map<String, Rule> rules = rules(COMMANDS);
        assertThat(rules.keySet()).hasSameElementsAs(RespCommands.COMMANDS);

        check(
                rules,
                "^(-NOAUTH .*\n)+$",
                "\n-NOPERM ",
                "(?s)^(?!-|.*\n-).+",
                (name, request, who) -> redis((who == null ? "" : "AUTH " + token(who) + ";") + request));
    }

    private static void check(Map<String, Rule> rules, String unknown, String denied, String served, Attempt attempt) {
        rules.forEach((name, rule) -> {
            assertThat(attempt.send(name, rule.request, null))
                    .as("%s without credentials", name)
                    .containsPattern(rule.who == Who.ANYBODY ? served : unknown);
            assertThat(attempt.send(name, rule.request, eve))
                    .as("%s as eve", name)
                    .containsPattern(rule.who.compareTo(Who.USER) <= 0 ? served : denied);
            assertThat(attempt.send(name, rule.request, rule.who == Who.ADMIN ? admin : bob))
                    .as("%s with the right", name)
                    .containsPattern(served);
        });
    }

    private static Map<String, Rule> rules(String table) {
        Map<String, Rule> rules = new LinkedHashMap<>();
        table.replace("SNAPSHOT", snapshotId())
                .replace("LEASE", lease())
                .replace("TOKEN", token(bob))
                .lines()
                .map(line -> line.split(" *\\| *", -1))
                .forEach(cells -> rules.put(cells[0], new Rule(Who.valueOf(cells[1]), cells[2])));
        return rules;
    }

    @Test
    void eachRequestOfAPipelineRunsAsTheUserBeforeIt() {
        assertThat(redis("GET app/p;AUTH ann wrong;AUTH ann " + PASSWORD
                                + ";SET app/p 1;AUTH wrong;INCR app/p;AUTH eve " + token(eve) + ";INCR app/p;AUTH eve "
                                + token(bob) + ";MULTI;AUTH a;EXEC")
                        .lines()
                        .map(reply -> reply.split(" ", -1)[0]))
                .containsExactly(
                        "-NOAUTH",
                        "-WRONGPASS",
                        "+OK",
                        "+OK",
                        "-WRONGPASS",
                        ":2",
                        "+OK",
                        "-NOPERM",
                        "-WRONGPASS",
                        "+OK",
                        "-ERR",
                        "-EXECABORT");
        assertThat(redis("HELLO 3 AUTH ann wrong;HELLO 3 AUTH default " + token(bob) + " SETNAME n;GET app/none"))
                .startsWith("-WRONGPASS")
                .contains("%7")
                .endsWith("_\n");
        assertThat(exchange(
                        "json",
                        "{\"op\":\"auth\",\"user\":\"ann\",\"password\":\"" + PASSWORD
                                + "\"}\n{\"op\":\"get\",\"key\":\"app/p\"}\n"))
                .contains("\"value\":\"2\"");
        String requests = Stream.of(Credentials.password("ann", PASSWORD), null, eve, bob)
                .map(who -> head("GET /v1/kv/app/p", who) + "\r\n")
                .collect(Collectors.joining());
        assertThat(exchange("http", requests))
                .containsSubsequence("1.1 200", "1.1 401", "Basic realm", "1.1 403", "1.1 200");
    }

    @Test
    void leasesAndIdempotencyKeysBelongToTheirUserFromBeforeTheEnabling() {
        assertThat(incrementOnce(bob, "app/once").replaceFirst("Date: .*", ""))
                .isEqualTo(earlyIncrement.replaceFirst("Date: .*", ""))
                .contains("\"value\":1");
        assertThat(incrementOnce(eve, "eve/once")).contains("\"value\":1");
        assertThat(incrementOnce(bob, "app/twice")).contains("IDEMPOTENCY_KEY_REUSED");
        assertThat(http("GET /v1/leases", bob)).contains(earlyLease);
        assertThat(http("GET /v1/leases", eve)).contains("leases").doesNotContain(earlyLease);
    }

    @Test
    void theConsoleReadsTheReplicasAsItsUser() {
        redis("AUTH " + token(bob) + ";SET app/c shown");

        assertThat(http("GET /console/key?key=app/c", bob))
                .contains("shown", "sha256")
                .doesNotContain("failure");
        assertThat(http("GET /console/key?key=app/c", eve)).doesNotContain("shown", "sha256");
        assertThat(http("GET /console/cluster", eve)).contains("\"user\":\"eve\"");
    }

    @Test
    void aScanCursorOfAnotherUserRevealsNoKey() {
        String reply = redis("AUTH " + token(admin) + ";MSET zz/a 1 zz/b 1;SET eve/s 1;SCAN 0 MATCH zz/* COUNT 1");
        String cursor =
                reply.lines().filter(line -> line.matches("\\d+")).findFirst().orElseThrow();

        // With the key zz/b as its start, the scan would be empty.
        assertThat(redis("AUTH " + token(eve) + ";SCAN " + cursor + " MATCH eve/*"))
                .contains("eve/s");
    }

    @Test
    void aRevokedRightOrTokenEndsOpenStreamsAndConnections() {
        Credentials sam = cluster.addUser("sam", "sam/");
        Credentials tom = cluster.addUser("tom", "tom/");
        try (Line right = new Line("http");
                Line token = new Line("http");
                Line redis = new Line("resp")) {
            right.send(head("GET /v1/watch/sam/k", sam) + "\r\n").until("event: synced");
            token.send(head("GET /v1/watch/tom/k", tom) + "\r\n").until("event: synced");
            redis.send("AUTH " + token(tom) + "\r\nMULTI\r\nSET tom/k 1\r\n").until("QUEUED");
            change("role revoke sam readwrite sam/");
            change("user token tom test --delete");

            assertThat(right.until("\"error\"")).contains("event: failure", "PERMISSION_DENIED");
            assertThat(token.until("\"error\"")).contains("event: failure", "UNAUTHENTICATED");
            assertThat(redis.send("EXEC\r\nAUTH " + token(bob) + "\r\nPING\r\n").until("PONG"))
                    .startsWith("-NOAUTH");
        }
    }

    @Test
    void refusalsAreAuditedWithTheClientsAddressAndWithoutSecrets() {
        List<String> expected = new ArrayList<>();
        try (Line line = new Line("resp")) {
            String from = "\",\"from\":\"127.0.0.1:" + line.socket.getLocalPort() + "\"";
            line.send(String.join(
                            "\r\n",
                            "PING",
                            "AUTH bob not-his",
                            "AUTH " + token(bob) + " swapped",
                            "AUTH " + token(bob) + ".",
                            "AUTH " + token(eve),
                            "GET app/a",
                            ""))
                    .until("NOPERM");
            Stream.of(
                            "denied\",\"user\":\"",
                            "failed\",\"user\":\"bob",
                            "failed\",\"user\":\"(unknown)",
                            "denied\",\"user\":\"eve")
                    .forEach(event -> expected.add(event + from));
        }

        EmbeddedCluster.await(Calls.WAIT, () -> expected.stream().allMatch(audit()::contains), GatewayAccessIT::audit);
        assertThat(audit()).doesNotContain("not-his", "swapped", token(bob).substring("rkv.bob.".length()));
    }

    private static String audit() {
        try {
            Path file = directory.resolve("s1/audit.log");
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void change(String command) {
        Calls.Output output = calls.command(Calls.as(admin), command + " --timeout 60s");
        assertThat(output.exitCode()).as(output.text()).isZero();
        calls.awaitRules();
    }

    private static String lease() {
        return http("POST /v1/leases?ttl=1h", bob).replaceFirst("(?s).*\"lease\":\"(\\w+)\".*", "$1");
    }

    private static String incrementOnce(Credentials who, String key) {
        return exchange("http", head("POST /v1/increment/" + key, who) + "Idempotency-Key: once\r\n\r\n");
    }

    private static String token(Credentials who) {
        return who.authorization().substring("Bearer ".length());
    }

    private static String head(String request, @Nullable Credentials who) {
        return request + " HTTP/1.1\r\n" + (who == null ? "" : "Authorization: " + who.authorization() + "\r\n");
    }

    private static String http(String request, Credentials who) {
        return exchange("http", head(request, who) + "\r\n");
    }

    private static String redis(String commands) {
        return exchange("resp", commands.replace(";", "\r\n") + "\r\n");
    }

    private static String exchange(String port, String requests) {
        try (Line line = new Line(port)) {
            line.send(requests).socket.shutdownOutput();
            return line.in.lines().map(text -> text + "\n").collect(Collectors.joining());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A connection to a port of the server. */
    private static final class Line implements AutoCloseable {
        final Socket socket = new Socket();
        final BufferedReader in;

        Line(String port) {
            try {
                socket.connect(HostPort.parse(Objects.requireNonNull(
                                cluster.server("s1").gateway().addresses().get(port)))
                        .resolve());
                socket.setSoTimeout((int) Calls.WAIT.toMillis());
                in = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        Line send(String text) {
            try {
                socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
                return this;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        /** Reads up to the first line that contains the text. */
        String until(String text) {
            StringBuilder read = new StringBuilder();
            try {
                while (read.indexOf(text) < 0) {
                    read.append(Objects.requireNonNull(in.readLine(), read::toString))
                            .append('\n');
                }
                return read.toString();
            } catch (IOException e) {
                throw new UncheckedIOException(read.toString(), e);
            }
        }

        @Override
        public void close() {
            try {
                socket.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static String snapshotId() {
        return cluster.client()
                .snapshot(List.of(Bytes.utf8("app/")), Calls.WAIT)
                .join()
                .detach()
                .id();
    }
}
