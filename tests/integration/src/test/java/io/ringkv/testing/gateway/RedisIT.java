package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.api.StatefulRedisConnection;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.support.HostPort;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.resps.ScanResult;

/** The Redis port with real clients. */
@Tag("system")
@RingKvTest(servers = 3, managers = 1, shards = 3, settings = "resp.port=0")
final class RedisIT {
    private static final int TIMEOUT_MILLIS = 60_000;

    private final EmbeddedCluster cluster;

    @AutoClose
    private final Jedis jedis;

    RedisIT(EmbeddedCluster cluster) {
        this.cluster = cluster;
        this.jedis = connect("s1");
    }

    private int port(String server) {
        return HostPort.parse(Objects.requireNonNull(
                        cluster.server(server).gateway().addresses().get("resp")))
                .port();
    }

    private Jedis connect(String server) {
        return new Jedis("127.0.0.1", port(server), TIMEOUT_MILLIS);
    }

    @Test
    void jedisSetsGetsAndDeletes() {
        assertThat(jedis.set("a", "0", SetParams.setParams().xx())).isNull();
        assertThat(jedis.set("a", "1", SetParams.setParams().nx())).isEqualTo("OK");
        assertThat(jedis.set("a", "0", SetParams.setParams().nx())).isNull();
        assertThat(jedis.setGet("a", "0", SetParams.setParams().nx())).isEqualTo("1");
        assertThat(jedis.setGet("a", "2", SetParams.setParams().xx())).isEqualTo("1");
        assertThat(jedis.setGet("b", "")).isNull();
        assertThat(jedis.mget("a", "none", "b", "a")).containsExactly("2", null, "", "2");
        assertThat(jedis.exists("a", "a", "none")).isEqualTo(2);
        assertThat(jedis.del("a", "a", "b", "none")).isEqualTo(2);
        assertThatThrownBy(() -> jedis.hget("a", "b")).hasMessageContaining("unknown command 'HGET'");
        assertThatThrownBy(() -> jedis.set("a", "x".repeat(Limits.MAX_VALUE_BYTES + 1)))
                .hasMessageContaining("VALUE_TOO_LARGE");
        assertThat(jedis.get("a")).isNull();
    }

    @Test
    void countersAreThoseOfTheJavaClient() {
        jedis.set("counter", "40");

        assertThat(cluster.client().blocking().increment("counter", 2).value()).isEqualTo(42);
        assertThat(jedis.decrBy("counter", 50)).isEqualTo(-8);
        assertThat(jedis.get("counter")).isEqualTo("-8");
        jedis.set("counter", "text");
        assertThatThrownBy(() -> jedis.incr("counter")).hasMessageStartingWith("ERR value is not an integer");
    }

    @Test
    void aPipelineGivesTheResultsOfRunningItsCommandsOneByOne() {
        Random random = new Random(1);
        Map<String, Long> model = new HashMap<>();
        List<@Nullable Object> expected = new ArrayList<>();
        List<Response<?>> responses = new ArrayList<>();
        try (Pipeline pipeline = jedis.pipelined()) {
            for (int run = 0; run < 400; run++) {
                String key = "pipe" + random.nextInt(8);
                int kind = random.nextInt(5);
                for (int left = random.nextInt(4); left >= 0; left--) {
                    long number = random.nextInt(9) - 2L;
                    switch (kind) {
                        case 0 -> {
                            responses.add(pipeline.set(key, Long.toString(number)));
                            model.put(key, number);
                            expected.add("OK");
                        }
                        case 1 -> {
                            responses.add(pipeline.get(key));
                            expected.add(model.containsKey(key) ? String.valueOf(model.get(key)) : null);
                        }
                        case 2 -> {
                            responses.add(pipeline.del(key, "pipe0"));
                            expected.add(Stream.of(key, "pipe0")
                                    .filter(each -> model.remove(each) != null)
                                    .count());
                        }
                        default -> {
                            responses.add(pipeline.incrBy(key, number));
                            expected.add(model.merge(key, number, Long::sum));
                        }
                    }
                }
            }
        }

        assertThat(responses.stream().map(Response::get).toList()).isEqualTo(expected);
    }

    @Test
    void pipelinedIncrementsSucceedUpToAnOverflow() {
        jedis.set("edge", Long.toString(Long.MAX_VALUE - 2));
        List<Response<Long>> sums;
        try (Pipeline pipeline = jedis.pipelined()) {
            sums = Stream.generate(() -> pipeline.incr("edge")).limit(3).toList();
        }

        assertThat(List.of(sums.get(0).get(), sums.get(1).get())).containsExactly(Long.MAX_VALUE - 1, Long.MAX_VALUE);
        assertThatThrownBy(sums.get(2)::get).hasMessageContaining("would overflow");
    }

    @Test
    void aPipelineReadsMoreThanItsConnectionMayHold() {
        String value = "v".repeat(Limits.MAX_VALUE_BYTES);
        String[] keys = IntStream.range(0, 10).mapToObj(i -> "large" + i).toArray(String[]::new);
        Stream.of(keys).forEach(key -> jedis.set(key, value));
        try (Pipeline pipeline = jedis.pipelined()) {
            IntStream.range(0, 40).forEach(i -> pipeline.get(keys[i % keys.length]));

            assertThat(pipeline.syncAndReturnAll().stream()
                            .filter(value::equals)
                            .count())
                    .isEqualTo(40);
        }
        assertThatThrownBy(() -> jedis.mget(keys)).hasMessageContaining("MGET exceed");
        jedis.del(keys);
    }

    @Test
    void aScanContinuesAtAnyServerWhileItsKeysAreDeleted() {
        List<String> keys = IntStream.range(100, 150).mapToObj(i -> "scan:" + i).toList();
        long before = jedis.dbSize();
        keys.forEach(key -> jedis.set(key, "v"));
        assertThat(jedis.dbSize()).isEqualTo(before + keys.size());

        List<String> found = new ArrayList<>();
        String cursor = "0";
        int calls = 0;
        do {
            try (Jedis other = connect("s" + (1 + calls++ % 3))) {
                ScanResult<String> page = other.scan(
                        cursor, new ScanParams().match("scan:1*[02468]").count(7));
                found.addAll(page.getResult());
                page.getResult().forEach(other::del);
                cursor = page.getCursor();
            }
            assertThat(Long.parseLong(cursor)).isBetween(0L, 1L << 53);
        } while (!cursor.equals("0"));

        assertThat(found).hasSize(25).isSorted().isSubsetOf(keys);
        assertThat(calls).isEqualTo(7);
    }

    @Test
    void lettuceSpeaksResp3AndContendsForOneKey() {
        RedisClient client = RedisClient.create("redis://127.0.0.1:" + port("s2") + "?clientName=test");
        try (StatefulRedisConnection<String, String> first = client.connect();
                StatefulRedisConnection<String, String> second = client.connect()) {
            assertThat(first.sync().get("swap")).isNull();
            List<CompletableFuture<String>> old = IntStream.range(0, 20)
                    .mapToObj(i -> (i % 2 == 0 ? first : second)
                            .async()
                            .setGet("swap", "v" + i)
                            .toCompletableFuture())
                    .toList();

            // Each value was replaced exactly once, except the last.
            assertThat(old.stream().map(CompletableFuture::join).toList())
                    .doesNotHaveDuplicates()
                    .doesNotContain(first.sync().get("swap"));
            assertThat(first.sync().scan(ScanArgs.Builder.matches("swap")).getKeys())
                    .containsExactly("swap");
        } finally {
            client.shutdown(Duration.ZERO, Duration.ofMinutes(1));
        }
    }

    @Test
    void redisToolsWork() throws Exception {
        String port = Integer.toString(port("s3"));
        Assumptions.assumeTrue(
                run("command -v redis-cli || true").contains("redis-cli"), "needs the package redis-tools");

        assertThat(run("printf 'SET tool1 a\\r\\nSET tool2 b\\r\\n' | redis-cli --pipe -p " + port))
                .contains("errors: 0, replies: 2");
        assertThat(run("redis-cli -3 -p " + port + " MGET tool1 tool2").lines()).containsExactly("a", "b");
        assertThat(run("redis-cli -p " + port + " --scan --pattern 'tool*'").lines())
                .containsExactly("tool1", "tool2");
        assertThat(run("redis-benchmark -q -t ping,set,get,incr -n 320 -c 4 -P 8 -p " + port))
                .contains("INCR: ", "requests per second")
                .doesNotContainIgnoringCase("warn")
                .doesNotContainIgnoringCase("error");
    }

    private static String run(String script) throws IOException, InterruptedException {
        Process process =
                new ProcessBuilder("sh", "-c", script).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
