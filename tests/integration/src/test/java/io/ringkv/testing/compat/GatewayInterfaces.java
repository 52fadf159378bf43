package io.ringkv.testing.compat;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.Bytes;
import io.ringkv.client.CacheOptions;
import io.ringkv.client.RingKvClient;
import io.ringkv.client.WatchRequest;
import io.ringkv.gateway.Gateway;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.cluster.EmbeddedClusterOptions;
import io.ringkv.testing.cluster.LongTimeouts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Describes the HTTP, JSON lines, Redis and etcd ports and the metrics of an embedded cluster as sorted lines. The
 * baselines quote the requests, so add new ones and leave the others unchanged.
 */
final class GatewayInterfaces implements AutoCloseable {
    static final String HTTP = """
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
            GET /v1/scan?limit=1&reverse&snapshot
            GET /v1/count?prefix=a
            POST /v1/snapshots {"prefixes":["a"]}
            PUT /v1/snapshots/SNAPSHOT
            DELETE /v1/snapshots/SNAPSHOT
            PUT /v1/keyspaces/platform {"quotaBytes":5000}
            PATCH /v1/keyspaces/platform {"maxRate":5}
            GET /v1/keyspaces/platform
            GET /v1/keyspaces
            GET /metrics/keyspaces/platform
            DELETE /v1/keyspaces/platform
            POST /v1/txn {"operations":[{"op":"scan","prefix":"a"},{"op":"count","prefix":"x","ifCount":0},{"op":"deletePrefix","prefix":"x"}]}
            DELETE /v1/prefix/x?atomic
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
            PUT /v1/kv/watched 1
            GET /v1/watch/watched?list
            DELETE /v1/kv/watched
            GET /
            GET /livez
            GET /readyz
            GET /metrics
            GET /openapi.json
            """;

    static final String JSON_LINES = """
            {"op":"ping","id":1}
            {"op":"put","key":"j","value":"1","ttl":"1h"}
            {"op":"get","key":"j"}
            {"op":"increment","key":"j","delta":2,"idempotencyKey":"once"}
            {"op":"ttl","key":"j"}
            {"op":"history","key":"j"}
            {"op":"scan","prefix":"j"}
            {"op":"count","prefix":"j"}
            {"op":"openSnapshot","prefixes":["j"]}
            {"op":"renewSnapshot","snapshot":"SNAPSHOT"}
            {"op":"closeSnapshot","snapshot":"SNAPSHOT"}
            {"op":"batch","operations":[{"op":"increment","key":"j"}]}
            {"op":"txn","operations":[{"op":"get","key":"j"}]}
            {"op":"delete","key":"j"}
            {"op":"deletePrefix","prefix":"j"}
            {"op":"grant","ttl":"1h"}
            {"op":"leases"}
            {"op":"renew","lease":"LEASE"}
            {"op":"revoke","lease":"LEASE"}
            {"op":"status"}
            {"op":"auth","user":"nobody","password":"secret"}
            """;

    /** Each line has its own connection. */
    static final String REDIS = """
            PING; ECHO x; SELECT 0; AUTH nobody secret
            SET r 1 NX EX 100; SET r 2 XX GET KEEPTTL; SET r 3 PX 100000; GET r; GET missing
            SETEX r 100 1; PSETEX r 100000 1; SETNX r 1
            INCR r; INCRBY r 2; DECR r; DECRBY r 2
            EXPIRE r 200 GT; PEXPIRE r 100000 LT; PERSIST r; TTL r; PTTL r; EXPIREAT r 1 NX; PEXPIREAT r 1 XX
            MSET r 1 s 2; MSETNX r 1 t 2; MGET r s; EXISTS r s; DEL s
            WATCH r; UNWATCH; MULTI; INCR r; EXEC; MULTI; DISCARD
            SCAN 0 MATCH r* COUNT 100 TYPE string; DBSIZE
            CLIENT SETNAME n; CLIENT GETNAME; CLIENT SETINFO LIB-NAME n
            SET u a; GETSET u b; APPEND u cd; STRLEN u; GETRANGE u 0 1; SUBSTR u 1 2; SETRANGE u 1 x; GETDEL u
            SET u 1; INCRBYFLOAT u 0.5; TYPE u; TOUCH u; COPY u v; RENAME v w; RENAMENX w u; KEYS w*; UNLINK u w
            SET u 1 EXAT 4102444800; EXPIRETIME u; SET u 1 PXAT 4102444800001; PEXPIRETIME u; GETEX u PERSIST; DEL u
            EVAL "return redis.call('INCR',KEYS[1])" 1 u; EVAL_RO "return cjson.encode(ARGV)" 0 x; DEL u
            SCRIPT LOAD "return 1"; SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db; EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0; EVALSHA_RO e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0; SCRIPT FLUSH
            SELECT 1; SET u 1; FLUSHDB; DBSIZE; FLUSHALL
            """;

    /** The replies describe the process, so only their type is compared. */
    static final List<String> REDIS_HANDSHAKE =
            List.of("HELLO 2", "HELLO 3", "CLIENT ID", "COMMAND", "COMMAND DOCS", "CONFIG GET save", "INFO", "TIME");

    /** The names of the metrics that are API. */
    static final String METRIC = "(?:ringkv|etcd|grpc_server)_\\w+";

    /** The metrics that have no sample. */
    static final Set<String> EXEMPT_METRICS = Set.of(
            // It exists only after a failed attempt. OperationMetricsTest pins its name and label.
            "ringkv_client_retries_total",
            // It exists only while a pin does. PinnedHistoryIT pins its name and labels.
            "ringkv_shard_history_pin_age_seconds",
            // They exist only while a mirror does. MirrorIT pins their names and label.
            "ringkv_keyspace_mirror_lag_seconds",
            "ringkv_keyspace_mirror_lag_revisions",
            // They exist only once a call has waited. MetricsIT pins their names.
            "ringkv_admission_wait_seconds_total",
            "ringkv_admission_refusals_total",
            // They exist only once an archive has a point, and have no labels. MetricsIT pins their names.
            "ringkv_cluster_backup_age_seconds",
            "ringkv_cluster_backup_age_limit_seconds");

    private static final Pattern LABEL = Pattern.compile("[{,](\\w+)=\"");

    private final EmbeddedCluster cluster = EmbeddedCluster.start(EmbeddedClusterOptions.ofServers(1)
            .withManagers(1)
            .withShards(2)
            .withServerSetting("resp.port", "0")
            .withServerSetting("resp.databases", "1=one/")
            .withServerSetting("resp.flush-all", "allow")
            .withServerSetting("etcd.port", "0")
            .withServerSetting("json.port", "0"));
    private final MeterRegistry clientMetrics = new SimpleMeterRegistry();
    private final Gateway server = cluster.server("s1").gateway();
    private final Map<String, Gateway> roles =
            Map.of("server", server, "manager", cluster.manager("m1").gateway());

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
            JsonFields.addFields(
                    request + " |",
                    PortRequests.exchange(address(server, "json"), filled(request, lease) + "\n"),
                    lines);
        }
        useClient();
        lines.addAll(EtcdInterfaces.describe(address(server, "etcd")));
        return lines;
    }

    private void addRedis(Set<String> lines) throws IOException {
        for (String commands : REDIS.lines().toList()) {
            lines.add("redis " + commands + " | " + PortRequests.redis(address(server, "resp"), commands));
        }
        for (String command : REDIS_HANDSHAKE) {
            lines.add("redis " + command + " | "
                    + PortRequests.redis(address(server, "resp"), command).charAt(0));
        }
    }

    private void addHttp(Set<String> lines) throws IOException {
        String lease = grant();
        for (String request : HTTP.lines().toList()) {
            HttpResponse<Stream<String>> response = PortRequests.http(
                    address(server, "http"), filled(request, lease), HttpResponse.BodyHandlers.ofLines());
            lines.add(request + " | status " + response.statusCode());
            response.headers().firstValue("ETag").ifPresent(tag -> lines.add(request + " | ETag"));
            try (Stream<String> body = response.body()) {
                if (request.contains(" /v1/")) {
                    // A watch never ends, so only its first event is read.
                    Stream<String> json = request.contains("/watch/")
                            ? body.filter(line -> line.contains("{"))
                                    .limit(1)
                                    .map(line -> line.substring(line.indexOf('{')))
                            : body;
                    JsonFields.addFields(request + " |", json.collect(Collectors.joining("\n")), lines);
                }
            }
        }
    }

    /** The name, type and label names of each of RingKV's own metrics. Some appear only after {@link #protocols}. */
    Set<String> metrics() {
        Set<String> lines = new TreeSet<>();
        roles.forEach((role, gateway) -> addMetrics(role, address(gateway, "http"), lines));
        addMetrics("etcd", address(server, "etcd"), lines);
        for (Meter meter : clientMetrics.getMeters()) {
            String name = "client " + meter.getId().getName();
            lines.add(name + " " + meter.getId().getType());
            meter.getId().getTags().forEach(tag -> lines.add(name + " label " + tag.getKey()));
        }
        lines.removeIf(line -> EXEMPT_METRICS.contains(line.split(" ", 3)[1]));
        return lines;
    }

    private static void addMetrics(String role, String address, Set<String> lines) {
        for (String line : PortRequests.http(address, "GET /metrics", HttpResponse.BodyHandlers.ofString())
                .body()
                .lines()
                .toList()) {
            if (line.matches("# TYPE " + METRIC + " .*")) {
                lines.add(role + line.substring("# TYPE".length()));
            } else if (line.matches(METRIC + "\\{.*")) {
                LABEL.matcher(line)
                        .results()
                        .forEach(label -> lines.add(
                                role + " " + line.substring(0, line.indexOf('{')) + " label " + label.group(1)));
            }
        }
    }

    private void useClient() {
        try (RingKvClient client = RingKvClient.connect(cluster.clientOptions()
                .meterRegistry(clientMetrics)
                .cache(CacheOptions.validated())
                .build())) {
            client.blocking().put("measured", "1", LongTimeouts.WRITE);
        }
    }

    private String filled(String request, String lease) {
        return request.contains("SNAPSHOT")
                ? request.replace(
                        "SNAPSHOT",
                        cluster.client().snapshot("a").join().detach().id())
                : request.replace("LEASE", lease);
    }

    private String grant() {
        return cluster.client().leases().grant(Duration.ofHours(1)).join().toString();
    }

    private static String address(Gateway gateway, String port) {
        return Objects.requireNonNull(gateway.addresses().get(port), port);
    }

    @Override
    public void close() {
        cluster.close();
    }
}
