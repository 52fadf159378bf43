package io.ringkv.testing.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ringkv.client.Bytes;
import io.ringkv.client.WatchRequest;
import io.ringkv.gateway.Gateway;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Describes the HTTP, JSON lines and Redis ports and the metrics of an embedded cluster as sorted lines. The baselines
 * quote the requests, so add new ones and leave the others unchanged.
 */
final class GatewayInterfaces implements AutoCloseable {
    private static final String HTTP = """
            PUT /v1/kv/a?ttl=1h 1
            POST /v1/kv/b?lease=LEASE x
            GET /v1/kv/a?consistency=stale
            GET /v1/kv/missing
            POST /v1/increment/a?delta=2
            POST /v1/increment/b
            POST /v1/batch {"operations":[{"op":"put","key":"c","value":"1","ifAbsent":true}]}
            POST /v1/batch {"operations":[{"op":"delete","key":"c","ifValue":"2"}]}
            POST /v1/txn {"operations":[{"op":"get","key":"a"},{"op":"increment","key":"c"},{"op":"check","key":"d","ifAbsent":true}]}
            GET /v1/scan?limit=1
            GET /v1/scan?start=a&end=z&keysOnly
            GET /v1/ttl/a
            GET /v1/ttl/b
            DELETE /v1/kv/a
            GET /v1/history/a?limit=5
            DELETE /v1/prefix/c
            POST /v1/leases?ttl=1h
            GET /v1/leases
            PUT /v1/leases/LEASE
            DELETE /v1/leases/LEASE
            PUT /v1/leases/LEASE
            GET /v1/status
            """;

    private static final String JSON_LINES = """
            {"op":"ping","id":1}
            {"op":"put","key":"j","value":"1","ttl":"1h"}
            {"op":"get","key":"j"}
            {"op":"increment","key":"j","delta":2,"idempotencyKey":"once"}
            {"op":"ttl","key":"j"}
            {"op":"history","key":"j"}
            {"op":"scan","prefix":"j"}
            {"op":"batch","operations":[{"op":"increment","key":"j"}]}
            {"op":"txn","operations":[{"op":"get","key":"j"}]}
            {"op":"delete","key":"j"}
            {"op":"deletePrefix","prefix":"j"}
            {"op":"grant","ttl":"1h"}
            {"op":"leases"}
            {"op":"renew","lease":"LEASE"}
            {"op":"revoke","lease":"LEASE"}
            {"op":"status"}
            """;

    /** Each line has its own connection. */
    private static final String REDIS = """
            PING; ECHO x; SELECT 0; AUTH nobody secret
            SET r 1 NX EX 100; SET r 2 XX GET KEEPTTL; SET r 3 PX 100000; GET r; GET missing
            SETEX r 100 1; PSETEX r 100000 1; SETNX r 1
            INCR r; INCRBY r 2; DECR r; DECRBY r 2
            EXPIRE r 200 GT; PEXPIRE r 100000 LT; PERSIST r; TTL r; PTTL r; EXPIREAT r 1 NX; PEXPIREAT r 1 XX
            MSET r 1 s 2; MSETNX r 1 t 2; MGET r s; EXISTS r s; DEL s
            WATCH r; UNWATCH; MULTI; INCR r; EXEC; MULTI; DISCARD
            SCAN 0 MATCH r* COUNT 100 TYPE string; DBSIZE
            CLIENT SETNAME n; CLIENT GETNAME; CLIENT SETINFO LIB-NAME n
            """;

    /** The replies describe the process, so only their type is compared. */
    private static final List<String> REDIS_HANDSHAKE =
            List.of("HELLO 2", "HELLO 3", "CLIENT ID", "COMMAND", "COMMAND DOCS", "CONFIG GET save", "INFO");

    private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
            .withManagers(1)
            .withShards(2)
            .withServerSetting("resp.port", "0")
            .withServerSetting("json.port", "0"));
    private final Gateway server = cluster.server("s1").gateway();
    private final Map<String, Gateway> roles =
            Map.of("server", server, "manager", cluster.manager("m1").gateway());
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    /** The routes, and the replies to the requests above. Call it once. */
    Set<String> protocols() throws IOException {
        Set<String> lines = new TreeSet<>();
        roles.forEach((role, gateway) -> gateway.routes().list().stream()
                .filter(route -> !route.contains(" /console/"))
                .forEach(route -> lines.add(role + " route " + route)));
        addRedis(lines);
        // A watch turns the history on.
        cluster.client().blocking().watch(WatchRequest.prefix(Bytes.empty())).close();
        addHttp(lines);
        String lease = grant();
        for (String request : JSON_LINES.lines().toList()) {
            JsonFields.addFields(request + " |", exchange("json", request.replace("LEASE", lease) + "\n"), lines);
        }
        return lines;
    }

    private void addRedis(Set<String> lines) throws IOException {
        for (String commands : REDIS.lines().toList()) {
            lines.add("redis " + commands + " | " + redis(commands));
        }
        for (String command : REDIS_HANDSHAKE) {
            lines.add("redis " + command + " | " + redis(command).charAt(0));
        }
    }

    /** The replies on one line, without the wording of errors. */
    private String redis(String commands) throws IOException {
        return exchange("resp", commands.replace("; ", "\r\n") + "\r\nQUIT\r\n")
                .replaceAll("(?m)^(-\\w+) .*", "$1")
                .replace("\r\n", " ")
                .strip();
    }

    private void addHttp(Set<String> lines) throws IOException {
        String lease = grant();
        for (String request : HTTP.lines().toList()) {
            HttpResponse<String> response = send(server, request.replace("LEASE", lease));
            lines.add(request + " | status " + response.statusCode());
            response.headers().firstValue("ETag").ifPresent(tag -> lines.add(request + " | ETag"));
            JsonFields.addFields(request + " |", response.body(), lines);
        }
    }

    /** The name, type and label names of each of RingKV's own metrics. Some appear only after {@link #protocols}. */
    Set<String> metrics() {
        Set<String> lines = new TreeSet<>();
        roles.forEach((role, gateway) -> send(gateway, "GET /metrics")
                .body()
                .lines()
                .forEach(line -> {
                    if (line.startsWith("# TYPE ringkv_")) {
                        lines.add(role + line.substring("# TYPE".length()));
                    } else if (line.startsWith("ringkv_")) {
                        LABEL.matcher(line)
                                .results()
                                .forEach(label -> lines.add(role + " " + line.substring(0, line.indexOf('{'))
                                        + " label " + label.group(1)));
                    }
                }));
        return lines;
    }

    private String grant() {
        return cluster.client().leases().grant(Duration.ofHours(1)).join().toString();
    }

    private HttpResponse<String> send(Gateway gateway, String request) {
        String[] words = (request + " ").split(" ", 3);
        return http.sendAsync(
                        HttpRequest.newBuilder(URI.create(
                                        "http://" + gateway.addresses().get("http") + words[1]))
                                .timeout(TIMEOUT)
                                .method(words[0], HttpRequest.BodyPublishers.ofString(words[2].strip()))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .join();
    }

    private String exchange(String port, String requests) throws IOException {
        HostPort address =
                HostPort.parse(Objects.requireNonNull(server.addresses().get(port), port));
        try (Socket socket = new Socket(address.host(), address.port())) {
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            socket.getOutputStream().write(requests.getBytes(UTF_8));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
