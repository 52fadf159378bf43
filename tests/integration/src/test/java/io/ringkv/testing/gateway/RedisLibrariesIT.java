package io.ringkv.testing.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Prerequisites;
import io.ringkv.common.SourceTree;
import io.ringkv.testing.cluster.EmbeddedCluster;
import io.ringkv.testing.junit.RingKvTest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.data.redis.cache.RedisCacheConfiguration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.cache.RedisCacheWriter;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/**
 * Libraries that build locks, caches and rate limits on Redis. Their counts must be exact with 32 concurrent clients.
 */
@Tag("system")
@RingKvTest(
        servers = 3,
        managers = 1,
        shards = 3,
        settings = {"resp.port=0", "resp.databases=1=django/"})
final class RedisLibrariesIT {
    private static final String PYTHON = "/usr/bin/python3";

    private final int port;

    RedisLibrariesIT(EmbeddedCluster cluster) {
        port = RedisIT.port(cluster, "s1");
    }

    private String python(String program) throws Exception {
        Prerequisites.require(
                Files.exists(Path.of("/usr/lib/python3/dist-packages/django_redis")),
                "django-redis is missing; run scripts/install-test-programs");
        return RedisIT.run(new ProcessBuilder(
                PYTHON, "-c", "from concurrent.futures import ThreadPoolExecutor\nport = " + port + "\n" + program));
    }

    @Test
    void redisPyLocksAndPipelines() throws Exception {
        assertThat(python("""
                import redis
                r = redis.Redis("127.0.0.1", port)
                def work(n):
                    with r.lock("job", timeout=600) as lock:
                        lock.extend(1)
                        r.set("done", int(r.get("done") or 0) + 1)
                    r.pipeline().incr("piped").expire("piped", 600).execute()
                list(ThreadPoolExecutor(32).map(work, range(64)))
                print(int(r.get("done")), int(r.get("piped")), r.exists("job"))
                """)).isEqualTo("64 64 0\n");
    }

    @Test
    void djangoCountsAndClears() throws Exception {
        assertThat(python("""
                from django.conf import settings
                settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{port}/1"}})
                from django.core.cache import cache
                cache.set_many({"hits": 0, "page:1": "a", "page:2": "b"})
                list(ThreadPoolExecutor(32).map(lambda n: cache.incr("hits"), range(160)))
                print(cache.get("hits"), cache.delete_pattern("page:*"), cache.keys("*"), cache.clear(), cache.keys("*"))
                """)).isEqualTo("160 2 ['hits'] None []\n");
    }

    @Test
    void aNodeRateLimiterAdmitsExactlyItsPoints() throws Exception {
        Path programs = SourceTree.path("target/programs");
        Prerequisites.require(
                Files.exists(programs.resolve("node_modules/rate-limiter-flexible")),
                "rate-limiter-flexible is missing; run scripts/install-test-programs");
        String program = """
                const Redis = require('ioredis');
                const { RateLimiterRedis } = require('rate-limiter-flexible');
                let admitted = 0;
                let refused = 0;
                Promise.all(Array.from({ length: 32 }, async () => {
                  const storeClient = new Redis(Number(process.argv[1]), '127.0.0.1');
                  const limiter = new RateLimiterRedis({ storeClient, points: 100, duration: 600 });
                  for (let i = 0; i < 5; i++) {
                    await limiter.consume('user').then(() => admitted++, (e) => e instanceof Error ? console.log(e) : refused++);
                  }
                  await storeClient.quit();
                })).then(() => console.log(admitted, refused));
                """;

        assertThat(RedisIT.run(
                        new ProcessBuilder("node", "-e", program, Integer.toString(port)).directory(programs.toFile())))
                .isEqualTo("100 60\n");
    }

    @Test
    void springsCacheLoadsOnceAndClears() {
        LettuceConnectionFactory connections = new LettuceConnectionFactory("127.0.0.1", port);
        connections.start();
        try {
            Cache cache = Objects.requireNonNull(RedisCacheManager.builder(
                            RedisCacheWriter.lockingRedisCacheWriter(connections))
                    .cacheDefaults(RedisCacheConfiguration.defaultCacheConfig().entryTtl(Duration.ofHours(1)))
                    .build()
                    .getCache("products"));
            AtomicInteger loads = new AtomicInteger();

            List<CompletableFuture<Integer>> values = IntStream.range(0, 32)
                    .mapToObj(client -> CompletableFuture.supplyAsync(
                            () -> cache.get(client % 4, loads::incrementAndGet), task -> new Thread(task).start()))
                    .toList();

            assertThat(values).map(CompletableFuture::join).containsOnly(1, 2, 3, 4);
            assertThat(loads).hasValue(4);
            assertThat(cache.invalidate()).isTrue();
            assertThat(cache.get(0)).isNull();
        } finally {
            connections.destroy();
        }
    }
}
