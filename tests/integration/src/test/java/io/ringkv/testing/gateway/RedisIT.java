package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import io.lettuce.core.RedisClient;
import io.lettuce.core.ScanArgs;
import io.lettuce.core.TransactionResult;
import io.lettuce.core.api.StatefulRedisConnection;
import io.ringkv.client.Bytes;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.common.concurrent.Threads;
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
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Response;
import redis.clients.jedis.Transaction;
import redis.clients.jedis.args.ExpiryOption;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.resps.ScanResult;

/** The Redis port with real clients. */
@Tag("system")
@RingKvTest(
        servers = 3,
        managers = 1,
        shards = 3,
        settings = {"resp.port=0", "gateway-threads=3", "resp.databases=1=one/,2=two/"})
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
        return port(cluster, server);
    }

    static int port(EmbeddedCluster cluster, String server) {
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
        assertThatThrownBy(() -> jedis.mget(keys)).hasMessageContaining("exceed 8388608 bytes");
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
    @SuppressWarnings("deprecation") // Programs still send SETEX and SETNX.
    void keysHaveATimeToLive() {
        assertThat(jedis.setex("ttl", 1_000, "1")).isEqualTo("OK");
        assertThat(jedis.incr("ttl")).isEqualTo(2);
        assertThat(jedis.set("ttl", "3", SetParams.setParams().keepTtl())).isEqualTo("OK");
        assertThat(jedis.ttl("ttl")).isBetween(1L, 1_000L);
        assertThat(jedis.expire("ttl", 5_000, ExpiryOption.NX)).isZero();
        assertThat(jedis.expire("ttl", 5_000, ExpiryOption.GT)).isOne();
        assertThat(jedis.pttl("ttl")).isBetween(1_000_001L, 5_000_000L);
        assertThat(List.of(jedis.persist("ttl"), jedis.persist("ttl"), jedis.ttl("ttl")))
                .containsExactly(1L, 0L, -1L);
        assertThat(jedis.get("ttl")).isEqualTo("3");
        assertThat(List.of(jedis.expire("ttl", 0), jedis.expire("ttl", 5), jedis.ttl("ttl")))
                .containsExactly(1L, 0L, -2L);
        assertThat(List.of(jedis.setnx("ttl", "a"), jedis.setnx("ttl", "b"))).containsExactly(1L, 0L);
        assertThat(jedis.setGet("ttl", "c", SetParams.setParams().exAt(1))).isEqualTo("a");
        assertThat(jedis.set("ttl", "d", SetParams.setParams().nx().px(1))).isEqualTo("OK");
        EmbeddedCluster.await(Duration.ofMinutes(1), () -> !jedis.exists("ttl"), () -> "the expiry");
    }

    @Test
    void execRunsItsCommandsInOrderAndGoesOnAfterAnError() {
        jedis.set("multi:n", "1", SetParams.setParams().ex(1_000));
        Transaction multi = jedis.multi();
        multi.incr("multi:n");
        multi.set("multi:a", "text", SetParams.setParams().ex(100));
        multi.incr("multi:a");
        multi.ttl("multi:a");
        multi.mget("multi:n", "multi:a");
        multi.msetnx("multi:b", "1", "multi:a", "2");
        multi.del("multi:a", "multi:b");

        List<Object> replies = new ArrayList<>(multi.exec());

        assertThat(replies.remove(2)).asString().contains("not an integer");
        assertThat(replies).containsExactly(2L, "OK", 100L, List.of("2", "text"), 0L, 1L);
        assertThat(jedis.ttl("multi:n")).isPositive();
        assertThat(jedis.del("multi:n", "multi:a")).isOne();
    }

    @Test
    void execFailsOnlyIfAWatchedKeyHasChanged() {
        try (Jedis other = connect("s2")) {
            jedis.watch("watched");
            other.set("watched", "theirs");
            assertThat(setInTransaction("guarded")).isNull();
            assertThat(jedis.exists("guarded")).isFalse();

            jedis.watch("watched");
            other.set("guarded", "theirs");
            assertThat(setInTransaction("guarded")).containsExactly("OK");

            jedis.watch("watched");
            other.del("watched");
            jedis.unwatch();
            assertThat(setInTransaction("guarded")).containsExactly("OK");
        }
    }

    private List<Object> setInTransaction(String key) {
        Transaction multi = jedis.multi();
        multi.set(key, "mine");
        return multi.exec();
    }

    @Test
    void noReaderSeesAPartOfAnMsetOrDel() {
        String[] keys = IntStream.range(0, 8).mapToObj(i -> "whole" + i).toArray(String[]::new);
        CompletableFuture<Void> writer = CompletableFuture.runAsync(
                () -> {
                    try (Jedis other = connect("s2")) {
                        for (int round = 0; round < 4; round++) {
                            String value = "v" + round;
                            other.mset(Stream.of(keys)
                                    .flatMap(key -> Stream.of(key, value))
                                    .toArray(String[]::new));
                            assertThat(other.del(keys)).isEqualTo(keys.length);
                        }
                    }
                },
                Threads.perTask("test-task"));
        do {
            assertThat(jedis.mget(keys).stream().distinct()).hasSize(1);
        } while (!writer.isDone());
        writer.join();
    }

    @Test
    void aDelBeyondTheLimitsOfATransactionDeletesAllItsKeys() {
        String[] keys = IntStream.range(0, 12_000).mapToObj(i -> "many" + i).toArray(String[]::new);
        jedis.mset(Stream.of(keys).flatMap(key -> Stream.of(key, "v")).toArray(String[]::new));

        assertThat(jedis.del(keys)).isEqualTo(keys.length);
    }

    @Test
    void lettuceTransactionsAreRetriedUnlessTheyWatch() {
        RedisClient client = RedisClient.create("redis://127.0.0.1:" + port("s2"));
        try (StatefulRedisConnection<String, String> first = client.connect();
                StatefulRedisConnection<String, String> second = client.connect()) {
            for (int round = 0; round < 5; round++) {
                List<CompletableFuture<TransactionResult>> results = Stream.of(first.async(), second.async())
                        .map(redis -> {
                            var unused = List.of(redis.multi(), redis.incr("left"), redis.decr("right"));
                            return redis.exec().toCompletableFuture();
                        })
                        .toList();
                assertThat(results).noneMatch(result -> result.join().wasDiscarded());
            }
            assertThat(jedis.mget("left", "right")).containsExactly("10", "-10");

            first.sync().watch("left");
            jedis.expire("left", 1_000_000);
            first.sync().multi();
            assertThat(first.sync().exec().wasDiscarded()).isTrue();
        } finally {
            client.shutdown(Duration.ZERO, Duration.ofMinutes(1));
        }
    }

    @Test
    void redisToolsWork() throws Exception {
        String port = Integer.toString(port("s3"));
        Prerequisites.program("redis-cli");

        assertThat(run("printf 'SET tool1 a\\r\\nSET tool2 b\\r\\n' | redis-cli --pipe -p " + port))
                .contains("errors: 0, replies: 2");
        assertThat(run("redis-cli -3 -p " + port + " MGET tool1 tool2").lines()).containsExactly("a", "b");
        assertThat(run("redis-cli -p " + port + " --scan --pattern 'tool*'").lines())
                .containsExactly("tool1", "tool2");
        assertThat(run("printf 'MULTI\\nSET tool1 c EX 100\\nTTL tool1\\nEXEC\\nDEL tool1\\n' | redis-cli -p " + port)
                        .lines())
                .containsExactly("OK", "QUEUED", "QUEUED", "OK", "100", "1");
        assertThat(run("redis-benchmark -q -t ping,set,get,incr -n 320 -c 4 -P 8 -p " + port))
                .contains("INCR: ", "requests per second")
                .doesNotContainIgnoringCase("warn")
                .doesNotContainIgnoringCase("error");
    }

    @Test
    void theNextHolderOfALockSeesTheWritesThatWerePipelinedWithItsRelease() {
        jedis.set("stock", "0");
        IntStream.range(0, 6)
                .mapToObj(client -> CompletableFuture.runAsync(
                        () -> {
                            try (Jedis own = connect("s" + (1 + client % 3))) {
                                for (int round = 0; round < 10; round++) {
                                    Await.until(() -> own.set(
                                                    "stock:lock",
                                                    "",
                                                    SetParams.setParams().nx())
                                            != null);
                                    String next = Long.toString(Long.parseLong(own.get("stock")) + 1);
                                    try (Pipeline pipeline = own.pipelined()) {
                                        IntStream.range(0, client).forEach(i -> pipeline.set("stock:" + i, next));
                                        pipeline.set(
                                                "stock",
                                                next,
                                                SetParams.setParams().keepTtl());
                                        pipeline.del("stock:lock");
                                    }
                                }
                            }
                        },
                        task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(jedis.get("stock")).isEqualTo("60");
    }

    @Test
    void aTransactionTakesTenThousandCommands() {
        jedis.select(2);
        Transaction multi = jedis.multi();
        IntStream.range(0, 10_000).forEach(i -> multi.incr("bulk" + i));

        assertThat(multi.exec()).hasSize(10_000).containsOnly(1L);
        assertThat(jedis.del(jedis.keys("bulk*").toArray(String[]::new))).isEqualTo(10_000);
    }

    @Test
    void aDatabaseIsAPrefixForAllCommands() {
        jedis.set("config", "production");
        jedis.select(1);
        jedis.mset("config", "staging", "b", "1");
        jedis.eval("redis.call('rename', KEYS[1], 'c')", 1, "b");

        assertThat(jedis.keys("*")).containsOnly("config", "c");
        assertThat(jedis.scan("0", new ScanParams().match("co*")).getResult()).containsOnly("config");
        assertThat(cluster.client().blocking().get("one/c").entry()).isPresent();
        assertThatThrownBy(jedis::flushAll).hasMessageContaining("resp.flush-all");
        jedis.flushDB();
        assertThat(jedis.dbSize()).isZero();
        jedis.select(0);
        assertThat(jedis.get("config")).isEqualTo("production");
    }

    @Test
    void anUnmappedDatabaseIsSeparateFromDatabaseZero() {
        jedis.select(15);
        jedis.set("unmapped", "1");
        assertThat(jedis.keys("*")).containsOnly("unmapped");

        jedis.select(0);
        assertThat(jedis.keys("*unmapped")).isEmpty();
        assertThat(jedis.scan("0", new ScanParams().match("__*")).getResult()).isEmpty();
    }

    @Test
    void aScriptThatExceedsALimitWritesNothing() {
        assertThatThrownBy(() -> jedis.eval("for i = 1, 9 do redis.pcall('setrange', 'partial' .. i, 1e6, 'x') end"))
                .hasMessageContaining("TXN_TOO_LARGE");

        assertThat(jedis.exists("partial1")).isFalse();
    }

    @Test
    void deadlinesAndChosenTtlsFollowTheWallClock() {
        jedis.set("deadline", "v", SetParams.setParams().exAt(9_999_999_999L));
        assertThat(jedis.pexpireTime("deadline")).isEqualTo(9_999_999_999_000L);

        cluster.client().leases().setWallClockTtls(true).join();
        jedis.expire("deadline", 1_000);
        assertThat(cluster.client()
                        .blocking()
                        .expiry(Bytes.utf8("deadline"))
                        .orElseThrow()
                        .deadline())
                .isPresent();
        jedis.pexpire("deadline", 1);
        cluster.client().leases().setWallClockTtls(false).join();
        Await.until(() -> !jedis.exists("deadline"));
    }

    private static String run(String script) throws IOException, InterruptedException {
        return run(new ProcessBuilder("sh", "-c", script));
    }

    static String run(ProcessBuilder program) throws IOException, InterruptedException {
        Process process = program.redirectErrorStream(true).start();
        // The test's timeout cannot interrupt a read from a pipe.
        FutureTask<byte[]> read = new FutureTask<>(process.getInputStream()::readAllBytes);
        new Thread(read).start();
        try {
            int exitCode = process.waitFor();
            String output = new String(Futures.getUnchecked(read), StandardCharsets.UTF_8);
            assertThat(exitCode).as(output).isZero();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
