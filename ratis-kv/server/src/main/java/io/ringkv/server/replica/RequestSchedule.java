package io.ringkv.server.replica;

import java.util.HashMap;
import java.util.Map;

/**
 * Shares the request rate of a keyspace among all etcd ports. A port reserves the time that some requests take at that
 * rate, and admits them when it begins. Soft state of a replica. Thread-safe.
 */
public final class RequestSchedule {
    /** Unused time is kept this long, so that the pauses between a port's reservations do not lower the rate. */
    private static final long SLACK_MICROS = 200_000;

    private final Map<String, Long> freeFromMicros = new HashMap<>();

    /** Returns the milliseconds until the reserved time begins. */
    public synchronized long reserve(String keyspace, long micros, long nowMillis) {
        long earliest = nowMillis * 1_000 - SLACK_MICROS;
        freeFromMicros.values().removeIf(free -> free < earliest);
        long start = freeFromMicros.getOrDefault(keyspace, earliest);
        freeFromMicros.put(keyspace, start + micros);
        return Math.max(0, start / 1_000 - nowMillis);
    }
}
