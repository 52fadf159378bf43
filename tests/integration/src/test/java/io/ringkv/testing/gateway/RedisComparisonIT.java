package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.Bytes;
import io.ringkv.common.Await;
import io.ringkv.common.Prerequisites;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import io.ringkv.testing.process.ClusterPorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/**
 * Sends the same commands to RingKV and to {@code redis-server}, and compares the replies. What it leaves out is listed
 * under "Differences from Redis" in docs/reference/redis.md.
 */
@Tag("system")
@RingKvTest(
        servers = 3,
        managers = 1,
        shards = 3,
        settings = {"resp.port=0", "resp.databases=0=zero/,1=one/"})
final class RedisComparisonIT {
    /** The choices for each placeholder. */
    private static final Map<String, List<String>> WORDS = Map.of(
            "k", List.of("a", "b", "c", "ab", "key:é"),
            "v", List.of("", "0", "7", "-12", "1.5", "text", "é\r\n", " 1"),
            "part", List.of("", "x", "é\r\n"),
            "n", List.of("0", "1", "2", "5", "-1", "-3", "-40", "x", "1.0"),
            "s", List.of("100000", "700000", "50000000", "0", "-1", "x"),
            "at", List.of("5000000000", "9000000000", "1", "0"),
            "if", List.of("NX", "XX", "GT", "LT", "nx"),
            "flag", List.of("NX", "XX", "GET", "KEEPTTL"),
            "glob", List.of("*", "a*", "?", "[^a]*", "key:*"),
            "lua",
                    List.of(
                            "return redis.call('get', KEYS[1])",
                            "return {redis.pcall('incr', KEYS[1]), redis.call('mget', 'a', 'b')}",
                            "redis.call('set', 'c', ARGV[1]) return redis.call('decr', KEYS[1])",
                            "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1])"));

    /** Far less than the TTLs differ by. */
    private static final long TOLERANCE_SECONDS = 1_000;

    private static final String ON_KEYS = """
            GET k, SET k v, SET k v, SET k v flag, SET k v flag flag, SET k v EX s, SET k v flag EXAT at, SET k v PXAT 6000000000000,
            SET k v EX, SETEX k s v, PSETEX k 200000000 v, SETNX k v, GETSET k v, GETDEL k, GETEX k, GETEX k PERSIST, GETEX k EX s,
            GETEX k EXAT at, MGET k k k, MSET k v k v, MSETNX k v k v, DEL k, DEL k k, UNLINK k k, EXISTS k k, TOUCH k k, TYPE k,
            RENAME k k, RENAMENX k k, COPY k k, COPY k k REPLACE, STRLEN k, APPEND k part, GETRANGE k n n, SUBSTR k n n,
            SETRANGE k n part, INCR k, DECR k, INCRBY k n, DECRBY k n, INCRBY big 4611686018427387904, INCRBYFLOAT float v,
            INCRBYFLOAT float -2.5e-1, EXPIRE k s, EXPIRE k s XX, PEXPIRE k 300000000 NX, EXPIREAT k at, EXPIREAT k at if,
            PEXPIREAT k 7000000000000 if if, PERSIST k, TTL k, TTL k, PTTL k, EXPIRETIME k, PEXPIRETIME k, EVAL lua 1 k v""";

    private static final String OTHERS =
            "KEYS glob, KEYS glob, DBSIZE, SELECT 0, SELECT 1, SELECT 15, FLUSHDB, FLUSHALL, PING, ECHO v, GET, EXEC, DISCARD";

    private static final String SCRIPTS = """
            return {1, 2.9, -2.9, 'x', true, false, {ok = 'fine'}, {{}}, 2^53, nil, 5}
            return redis.error_reply('OWN text')
            return redis.status_reply('done')
            return {KEYS, ARGV, #ARGV[2], ARGV[2]:upper(), 'é😀', '\\255'}
            return {tostring(1700000000.1234), 0.1 + 0.2 .. '', tostring(1 / 3), tostring(1e15), tostring(2^40), tostring(1e-5), tostring(1 / 0)}
            redis.call('mset', 'x', 1700000000123, 'y', 0.1, 'z', 2^53) return redis.call('mget', unpack({'x', 'y', 'z', 'none'}))
            return string.format('%d %5d %03d %x %.0f %08.3f %g %.17g %e %5s|%-5s|%.1s %q %%', 2^40, -1, 7, 255, 2.5, -1 / 3, 1e6, 0.1, 1234.5, 'a', 1, 'xy', 'a"')
            return {tonumber('12'), tonumber(' 1e3 '), tonumber('0x10'), tonumber('ff', 16), tonumber('1700000000123') + 1, '2' * '3', tostring(tonumber('1700000000.25'))}
            return {tonumber('') == nil, tonumber('x') == nil, tonumber(false) == nil, tonumber(nil) == nil}
            return {math.floor(1700000000123.9), math.ceil(-1.5), math.max(1, 2^40), math.min(3, 2), math.pow(2, 10), -7 % 3, 2^40 % 7, math.fmod(-7, 3), math.abs(-2^31), 2^31 * 4, 2147483647 + 1}
            local t = {5, 3, 9, 1} table.insert(t, 2, 7) table.remove(t) table.sort(t, function(a, b) return a > b end) return {table.concat(t, ','), table.getn(t), select('#', unpack(t))}
            local t = {} for word in ('a:bb:c'):gmatch('[^:]+') do t[#t + 1] = word:reverse() end return {t, {('k=1'):match('(%a)=(%d)')}, {('abc'):find('b')}, ('a b'):gsub('%s', '_')}
            local t = {} for word in ('a,,b'):gmatch('[^,]*') do t[#t + 1] = word end return t
            local v = cjson.decode('{"a":[1,2.5,{"b":"é/\\\\n"},null,true,[[]]],"n":1700000000123}') return {cjson.encode(v.a), v.n, v.a[4] == cjson.null, cjson.encode({})}
            local ok, e = pcall(redis.call, 'incrby', 'x', 'y') return {ok, type(e), type(redis.pcall('get').err)}
            local function f(a, b) local c return a, b, c end local x, y, z = f(1) return {x, y == nil, z == nil, select(2, f(1, 2))}
            return {redis.sha1hex('é'), #redis.call('time'), redis.call('set', 'x', 1).ok}
            return {redis.call('ping', 'hi'), redis.call('echo', 'é'), struct.size('!bic3'), {struct.unpack('Bc0s', '\\2abc\\0')}}
            local t = {} for i = 1, 70000 do t[i] = i * 1000 - 9e4 end return redis.sha1hex(cmsgpack.pack(cmsgpack.unpack(cmsgpack.pack(t, ('x'):rep(70000)))))
            return cmsgpack.unpack('\\221\\127\\255\\255\\255')
            return 1 < ARGV[1]
            return os.time()
            return redis.call('get', {})
            error('own')
            return +""";

    private final Process server;

    @AutoClose
    private final Jedis redis;

    @AutoClose
    private final Jedis ringkv;

    RedisComparisonIT(EmbeddedCluster cluster, @TempDir Path directory) throws IOException {
        int port = ClusterPorts.freeBase("127.0.0.1");

        server = new ProcessBuilder(
                        Prerequisites.program("redis-server").toString(),
                        "--bind",
                        "127.0.0.1",
                        "--port",
                        Integer.toString(port),
                        "--save",
                        "")
                .directory(directory.toFile())
                .start();
        assertThat(server.inputReader(StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(line -> line.contains("Ready to accept")))
                .isTrue();
        redis = new Jedis("127.0.0.1", port, (int) Await.DEADLINE.toMillis());
        ringkv = new Jedis("127.0.0.1", RedisIT.port(cluster, "s1"), (int) Await.DEADLINE.toMillis());
        ringkv.flushAll();
    }

    @AfterEach
    void stop() {
        server.destroyForcibly();
    }

    @Test
    void randomPipelinesAndTransactionsGetTheSameReplies() {
        long seed = Long.getLong("ringkv.seed", 1);
        Random random = new Random(seed);
        for (int round = 0; round < 400 * Integer.getInteger("ringkv.fuzz.times", 1); round++) {
            List<List<String>> commands = Stream.generate(() -> command(ON_KEYS, random))
                    .limit(1 + random.nextInt(12))
                    .collect(Collectors.toCollection(ArrayList::new));
            if (random.nextInt(4) == 0) {
                commands.add(0, List.of("MULTI"));
                commands.add(List.of("EXEC"));
            } else if (random.nextInt(4) == 0) {
                // Redis' DBSIZE counts an expired key until something reads it.
                commands.add(Stream.concat(Stream.of("EXISTS"), WORDS.getOrDefault("k", List.of()).stream())
                        .toList());
                commands.add(command(OTHERS, random));
            }
            List<Object> expected = send(redis, commands);
            List<Object> actual = send(ringkv, commands);
            for (int at = 0; at < commands.size(); at++) {
                assertThat(same(commands.get(at).get(0), actual.get(at), expected.get(at), commands))
                        .as(
                                "seed %d, round %d, command %d of %s: RingKV %s, Redis %s",
                                seed, round, at, commands, actual.get(at), expected.get(at))
                        .isTrue();
            }
        }
    }

    @TestFactory
    Stream<DynamicTest> scriptsGetTheSameResults() {
        return SCRIPTS.lines()
                .map(script -> DynamicTest.dynamicTest(script, () -> {
                    List<List<String>> commands =
                            List.of(List.of("SCRIPT", "LOAD", script), List.of("EVAL", script, "1", "k", "5", "aé"));
                    assertThat(send(ringkv, commands).toString().replaceAll("-ERR .*", "-ERR"))
                            .isEqualTo(send(redis, commands).toString().replaceAll("-ERR .*", "-ERR"));
                }));
    }

    @Test
    void randomScriptsGetTheSameResults() {
        RandomScripts scripts = new RandomScripts(new Random(Long.getLong("ringkv.seed", 1)));
        List<String> differences = new ArrayList<>();
        for (int round = 0; round < 1_500 * Integer.getInteger("ringkv.fuzz.times", 1); round++) {
            List<List<String>> commands = List.of(List.of("EVAL", scripts.next(), "0"));
            List<Object> expected = send(redis, commands);
            List<Object> actual = send(ringkv, commands);
            if (!actual.equals(expected)) {
                differences.add(commands + ": RingKV " + actual + ", Redis " + expected);
            }
        }
        assertThat(differences).isEmpty();
    }

    @Test
    void theFlagsOfAScriptAreObeyed() {
        for (String flags : List.of("", " flags=no-writes", " flags=allow-oom,no-writes", " flags=other", "jit")) {
            String script = "#!lua" + flags + "\nreturn redis.call(ARGV[1], 'k')";
            for (String command : List.of("EVAL get", "EVAL incr", "EVAL_RO get")) {
                String[] words = command.split(" ", -1);
                List<List<String>> commands = List.of(List.of(words[0], script, "0", words[1]));
                assertThat(send(ringkv, commands).toString().replaceAll("-ERR .*", "-ERR"))
                        .as(commands.toString())
                        .isEqualTo(send(redis, commands).toString().replaceAll("-ERR .*", "-ERR"));
            }
        }
    }

    private static List<String> command(String choices, Random random) {
        return Stream.of(pick(List.of(choices.split(",\\s")), random).split(" "))
                .map(word -> pick(WORDS.getOrDefault(word, List.of(word)), random))
                .toList();
    }

    private static String pick(List<String> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static List<Object> send(Jedis client, List<List<String>> commands) {
        commands.forEach(words -> client.getConnection()
                .sendCommand(
                        () -> Bytes.utf8(words.get(0)).toByteArray(),
                        words.stream().skip(1).toArray(String[]::new)));
        return client.getConnection().getMany(commands.size()).stream()
                .map(RedisComparisonIT::readable)
                .toList();
    }

    /** Errors count up to the explanation that RingKV adds, or the position in the script that Redis adds. */
    private static Object readable(@Nullable Object reply) {
        if (reply instanceof List<?> items) {
            return items.stream().map(RedisComparisonIT::readable).toList();
        } else if (reply instanceof Exception error) {
            return "-" + String.valueOf(error.getMessage()).replaceFirst("(\\. | script: ).*", "");
        }
        return reply instanceof byte[] bytes
                ? "'" + new String(bytes, StandardCharsets.ISO_8859_1) + "'"
                : Objects.requireNonNullElse(reply, "nil");
    }

    private static boolean same(String name, Object actual, Object expected, List<List<String>> commands) {
        if (name.matches("P?(TTL|EXPIRETIME)")
                && actual instanceof Long ours
                && expected instanceof Long theirs
                && theirs > 0) {
            return Math.abs(ours - theirs) < TOLERANCE_SECONDS * (name.startsWith("P") ? 1_000 : 1);
        } else if (name.matches("EXEC|KEYS")
                && actual instanceof List<?> ours
                && expected instanceof List<?> theirs
                && ours.size() == theirs.size()) {
            return name.equals("KEYS")
                    ? ours.containsAll(theirs)
                    : IntStream.range(0, ours.size())
                            .allMatch(at -> same(commands.get(at + 1).get(0), ours.get(at), theirs.get(at), commands));
        }
        return actual.equals(expected);
    }
}
