package io.ringkv.server.lock;

import java.util.HashMap;
import java.util.Map;

/** Bounds the memory of the requests in all lock queues of a server. Thread-safe. */
final class QueueBudget {
    /** Well below a stream's credit, so that waiting requests cannot hold back the commit that they wait for. */
    private static final long STREAM_BYTES_MAX = 2 << 20;

    private static final long TOTAL_BYTES_MAX = 16 << 20;

    private final Map<Object, Long> byStream = new HashMap<>();
    private long total;

    /** Each limit may be exceeded by one request, so that any request fits. */
    synchronized boolean take(Object stream, long bytes) {
        if (total > TOTAL_BYTES_MAX || byStream.getOrDefault(stream, 0L) > STREAM_BYTES_MAX) {
            return false;
        }
        byStream.merge(stream, bytes, Long::sum);
        total += bytes;
        return true;
    }

    synchronized void release(Object stream, long bytes) {
        byStream.computeIfPresent(stream, (same, held) -> held == bytes ? null : held - bytes);
        total -= bytes;
    }
}
