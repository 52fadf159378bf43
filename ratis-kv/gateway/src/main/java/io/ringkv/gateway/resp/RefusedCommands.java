package io.ringkv.gateway.resp;

import io.ringkv.common.time.NanoClock;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the commands that a Redis port refuses. Many libraries ignore an error reply, so the operator has to be told.
 * Thread-safe.
 */
public final class RefusedCommands {
    private static final Logger LOG = LoggerFactory.getLogger(RefusedCommands.class);

    /** Clients try these when they connect, and are prepared for a refusal. */
    private static final Set<String> PROBES = Set.of("CLIENT", "COMMAND", "CONFIG", "HELLO");

    /** Any other unsupported name counts as OTHER, which bounds the labels and keeps clients' text out of the log. */
    private static final Set<String> COMMON_IN_REDIS =
            Set.of(("HSET HSETNX HMSET HGET HMGET HGETALL HDEL HEXISTS HINCRBY HKEYS HLEN HSCAN"
                            + " LPUSH RPUSH LPOP RPOP BLPOP BRPOP LMOVE BLMOVE RPOPLPUSH BRPOPLPUSH LLEN LRANGE LREM LTRIM LINDEX"
                            + " SADD SREM SMEMBERS SISMEMBER SCARD SPOP SSCAN ZADD ZREM ZCARD ZCOUNT ZSCORE ZINCRBY ZRANGE ZRANGEBYSCORE"
                            + " ZREMRANGEBYSCORE ZPOPMIN BZPOPMIN XADD XREAD XREADGROUP XGROUP PUBLISH SUBSCRIBE PSUBSCRIBE"
                            + " SETBIT GETBIT BITCOUNT BITFIELD PFADD PFCOUNT GEOADD FCALL FUNCTION CLUSTER SENTINEL WAIT")
                    .split(" "));

    /** {@code doctor} stops warning this long after the application was corrected. */
    private static final long RECENT_NANOS = TimeUnit.HOURS.toNanos(1);

    private record Count(long refusals, long lastNanos) {}

    private final NanoClock clock;
    private final Map<String, Count> counts = new TreeMap<>();

    public RefusedCommands(NanoClock clock) {
        this.clock = clock;
    }

    /** @param command in upper case */
    synchronized void add(String command) {
        if (PROBES.contains(command)) {
            return;
        }
        String name = RespCommands.COMMANDS.contains(command) || COMMON_IN_REDIS.contains(command) ? command : "OTHER";
        Count before = counts.get(name);
        counts.put(name, new Count(before == null ? 1 : before.refusals + 1, clock.nanos()));
        if (before == null) {
            LOG.warn(
                    "event=redis-command-refused command={} advice=\"The client may ignore the error. See docs/reference/redis.md\"",
                    name);
        }
    }

    /** The refusals of each command since the process started. */
    public Map<String, Long> all() {
        Map<String, Long> all = within(Long.MAX_VALUE);
        // So that the metric exists before the first refusal.
        all.putIfAbsent("OTHER", 0L);
        return all;
    }

    /** The same for the commands that were refused in the last hour. */
    public Map<String, Long> recent() {
        return within(RECENT_NANOS);
    }

    private synchronized Map<String, Long> within(long nanos) {
        Map<String, Long> found = new TreeMap<>();
        counts.forEach((name, count) -> {
            if (clock.nanos() - count.lastNanos < nanos) {
                found.put(name, count.refusals);
            }
        });
        return found;
    }
}
