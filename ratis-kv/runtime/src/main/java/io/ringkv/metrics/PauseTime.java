package io.ringkv.metrics;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * The total time for which the garbage collector has stopped this JVM. Cheap enough to read for each request.
 * Thread-safe.
 */
public final class PauseTime {
    /** The JVM counts whole milliseconds, so asking it more often would tell nothing new. */
    private static final long REFRESH_NANOS = 1_000_000;

    private final LongSupplier totalMillis;

    private volatile long readAtNanos;
    private volatile long nanos = -1;

    public PauseTime(LongSupplier totalMillis) {
        this.totalMillis = totalMillis;
    }

    public static PauseTime ofThisJvm() {
        // ZGC and Shenandoah also report their concurrent cycles, which stop nothing.
        List<GarbageCollectorMXBean> collectors = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .filter(collector -> !collector.getName().endsWith("Cycles"))
                .toList();
        return new PauseTime(() -> {
            long total = 0;
            for (GarbageCollectorMXBean collector : collectors) {
                total += collector.getCollectionTime();
            }
            return total;
        });
    }

    public long totalNanos(long nowNanos) {
        if (nanos < 0 || nowNanos - readAtNanos >= REFRESH_NANOS) {
            nanos = totalMillis.getAsLong() * 1_000_000;
            readAtNanos = nowNanos;
        }
        return nanos;
    }
}
