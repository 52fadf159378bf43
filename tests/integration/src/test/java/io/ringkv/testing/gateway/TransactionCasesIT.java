package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.app.CommandCall;
import io.ringkv.client.BlockingRingKvClient;
import io.ringkv.client.BlockingTransaction;
import io.ringkv.client.Bytes;
import io.ringkv.client.Expectation;
import io.ringkv.client.Expiry;
import io.ringkv.client.KeyExpiry;
import io.ringkv.client.LeaseId;
import io.ringkv.client.WriteOptions;
import io.ringkv.common.Await;
import io.ringkv.common.error.RingKvException;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.Jedis;

/** One table of transactions, run through the Java client, the shell, HTTP and Redis. */
@RingKvTest(servers = 1, managers = 1, shards = 3, settings = "resp.port=0")
final class TransactionCasesIT {
    /**
     * The steps that prepare the keys, the transaction, its error, and then the keys a and b. A star marks a key that
     * has a TTL. Redis runs the commands that follow an error, and has neither conditions nor leases.
     */
    private static final String CASES = """
            put a 1                    | incr a 2, incr b -2          | OK               | 3 -2
            del a                      | put a 5, incr a 1, incr a 1  | OK               | 7 -
            ttl a 1                    | incr a 1, put b x            | OK               | 2* x
            ttl a 1                    | put a 5, incr a 1            | OK               | 6 -
            ttl a 1                    | del a, incr a 4              | OK               | 4 -
            put a 1                    | ttl a 5, incr a 1            | OK               | 6* -
            put a 007                  | incr a 1                     | OK               | 8 -
            put a +1                   | incr a 1                     | NOT_A_COUNTER    | +1 -
            put a -00000000000000000001 | incr a 1                    | NOT_A_COUNTER    | -00000000000000000001 -
            put a 9223372036854775807  | incr a 1                     | COUNTER_OVERFLOW | 9223372036854775807 -
            put a 1                    | incr a 1, cas a 2, put b x   | OK               | new x
            put a 1                    | put b x, cas a 2             | VALUE_MISMATCH   | 1 -
            put a 1                    | del a, create a x            | OK               | x -
            del a                      | put a 1, create a x          | KEY_EXISTS       | - -
            put a 1, put b 2           | ended a x, put b x           | LEASE_ENDED      | 1 2
            put a 1, put b 2           | put a x, ended b x           | LEASE_ENDED      | 1 2
            """;

    private static final LeaseId ENDED = LeaseId.parse("0".repeat(31) + "1");
    private static final WriteOptions PATIENT = WriteOptions.defaults().withTimeout(Await.DEADLINE);

    private final EmbeddedCluster cluster;
    private final BlockingRingKvClient client;

    private record Action(String name, String key, String value) {}

    TransactionCasesIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.client = cluster.client().blocking();
    }

    static Stream<Arguments> cases() {
        return Stream.of("java", "shell", "http", "redis")
                .flatMap(way -> CASES.lines()
                        .filter(line -> !way.equals("redis") || !line.matches(".*(cas|create|ended) .*"))
                        .map(line -> line.split(" *\\| *", -1))
                        .map(cells -> Arguments.of(way, cells[0], cells[1], cells[2], cells[3])));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void givesTheSameResult(String way, String before, String steps, String code, String after) {
        assertThat(java(actions("del a, del b, " + before))).isEqualTo("OK");
        List<Action> actions = actions(steps);

        String said = switch (way) {
            case "java" -> java(actions);
            case "shell" -> shell(actions);
            case "http" -> http(actions);
            default -> redis(actions);
        };

        assertThat(said).contains(code);
        assertThat(state("a") + " " + state("b")).isEqualTo(after);
    }

    private static List<Action> actions(String steps) {
        return Stream.of(steps.split(", ", -1))
                .map(step -> (step + " ").split(" ", -1))
                .map(words -> new Action(words[0], words[1], words[2]))
                .toList();
    }

    private String state(String key) {
        return client.get(key).value().map(Bytes::toUtf8).orElse("-")
                + client.expiry(Bytes.utf8(key))
                        .flatMap(KeyExpiry::remaining)
                        .map(left -> "*")
                        .orElse("");
    }

    private String java(List<Action> actions) {
        try {
            return client.transact(
                    tx -> {
                        actions.forEach(action -> apply(action, tx));
                        return "OK";
                    },
                    PATIENT);
        } catch (RingKvException e) {
            return e.code().name();
        }
    }

    private static void apply(Action action, BlockingTransaction tx) {
        Bytes key = Bytes.utf8(action.key);
        Bytes value = Bytes.utf8(action.value);
        switch (action.name) {
            case "put" -> tx.put(key, value);
            case "ttl" -> tx.put(key, value, Expiry.after(Duration.ofHours(1)));
            case "ended" -> tx.put(key, value, Expiry.with(ENDED));
            case "del" -> tx.delete(key);
            case "incr" -> tx.increment(key, Long.parseLong(action.value));
            case "cas" -> {
                tx.check(key, Expectation.value(action.value));
                tx.put(action.key, "new");
            }
            default -> {
                tx.check(key, Expectation.absent());
                tx.put(key, value);
            }
        }
    }

    private static Stream<String> worded(List<Action> actions, Map<String, String> forms) {
        return actions.stream()
                .map(action -> Objects.requireNonNull(forms.get(action.name))
                        .replace("KEY", action.key)
                        .replace("VALUE", action.value));
    }

    private String shell(List<Action> actions) {
        String script = worded(
                        actions,
                        Map.of(
                                "put",
                                "put KEY VALUE",
                                "ttl",
                                "put KEY VALUE --ttl 1h",
                                "ended",
                                "put KEY VALUE --lease " + ENDED,
                                "del",
                                "del KEY",
                                "incr",
                                "incr KEY VALUE",
                                "cas",
                                "cas KEY new --expect VALUE",
                                "create",
                                "cas KEY VALUE --if-absent"))
                .collect(Collectors.joining("; ", "begin; ", "; commit"));
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int exitCode = CommandCall.run(
                new ByteArrayOutputStream(),
                errors,
                Map.of("RINGKV_ENDPOINTS", cluster.endpoints()),
                "shell",
                "--timeout",
                "1m",
                "--exec",
                script);
        return exitCode == 0 ? "OK" : errors.toString(StandardCharsets.UTF_8);
    }

    private String http(List<Action> actions) {
        String put = "{'op':'put','key':'KEY','value':";
        String body = worded(
                        actions,
                        Map.of(
                                "put",
                                put + "'VALUE'}",
                                "ttl",
                                put + "'VALUE','ttl':'1h'}",
                                "ended",
                                put + "'VALUE','lease':'" + ENDED + "'}",
                                "del",
                                "{'op':'delete','key':'KEY'}",
                                "incr",
                                "{'op':'increment','key':'KEY','delta':VALUE}",
                                "cas",
                                put + "'new','ifValue':'VALUE'}",
                                "create",
                                put + "'VALUE','ifAbsent':true}"))
                .collect(Collectors.joining(",", "{'operations':[", "]}"));
        var answer =
                new DocumentedHttp(cluster.server("s1").gateway()).send("POST", "/v1/txn", body.replace('\'', '"'));
        return answer.status() == 200 ? "OK" : answer.text();
    }

    private String redis(List<Action> actions) {
        HostPort address = HostPort.parse(Objects.requireNonNull(
                cluster.server("s1").gateway().addresses().get("resp")));
        try (Jedis jedis = new Jedis(address.host(), address.port(), (int) Await.DEADLINE.toMillis());
                var multi = jedis.multi()) {
            worded(
                            actions,
                            Map.of(
                                    "put",
                                    "SET KEY VALUE",
                                    "ttl",
                                    "SET KEY VALUE EX 3600",
                                    "del",
                                    "DEL KEY",
                                    "incr",
                                    "INCRBY KEY VALUE"))
                    .map(command -> command.split(" ", -1))
                    .forEach(words -> multi.sendCommand(
                            () -> words[0].getBytes(StandardCharsets.UTF_8),
                            Arrays.copyOfRange(words, 1, words.length)));
            return multi.exec().stream()
                    .filter(Exception.class::isInstance)
                    .map(error -> error.toString()
                            .replace("would overflow", "COUNTER_OVERFLOW")
                            .replace("not an integer", "NOT_A_COUNTER"))
                    .findFirst()
                    .orElse("OK");
        }
    }

    @Test
    void theLockRecipeOfHttpRefusesAnEndedLease() {
        var answer = new DocumentedHttp(cluster.server("s1").gateway())
                .send("PUT", "/v1/kv/job?lease=" + ENDED, "me", "If-None-Match", "*");

        assertThat(answer.status()).isEqualTo(404);
        assertThat(answer.text()).contains("LEASE_ENDED");
        assertThat(state("job")).isEqualTo("-");
    }
}
