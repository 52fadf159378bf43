package io.ringkv.server.agent;

import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.MemoryUse;
import io.ringkv.rpc.Vitals;
import io.ringkv.store.disk.DiskSpace;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Collects a server's disk, memory and clock health for each heartbeat.
 *
 * <p>May be created on any thread, and is then used only by the agent's thread.
 */
public final class ServerVitals {
    /** A slower reply is too imprecise for estimating the clock offset. */
    private static final long ROUND_TRIP_MAX_MILLIS = 1_000;

    /** Memory of this process. */
    public interface Heap {
        /** Maximum heap size in bytes. */
        long maxBytes();

        /** Heap in use after the last garbage collection, in bytes; 0 if there has been none yet. */
        long liveBytes();

        /** This server's memory budget and its use. */
        MemoryUse use();
    }

    private final DiskSpace space;
    private final Heap heap;
    private final NanoClock clock;
    private final InstantSource wallClock;
    private final Supplier<Vitals.Builder> activity;
    private final DiskTrend trend = new DiskTrend();
    private final FsyncTrend fsyncs = new FsyncTrend();
    private long askedNanos;
    private @Nullable Long clockAheadMillis;

    /**
     * Vitals of this process.
     *
     * @param space of the data directory's disk
     * @param clock measures how long answers take
     * @param wallClock time of day, compared with that of the manager
     * @param activity starts a report with the server's traffic and HTTP address
     */
    public ServerVitals(
            DiskSpace space, Heap heap, NanoClock clock, InstantSource wallClock, Supplier<Vitals.Builder> activity) {
        this.activity = activity;
        this.space = space;
        this.heap = heap;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    DiskSpace space() {
        return space;
    }

    /** Returns the current vitals for a heartbeat that is about to be sent. */
    Vitals report() {
        askedNanos = clock.nanos();
        trend.sample(TimeUnit.NANOSECONDS.toMillis(askedNanos), space.freeBytes());
        Vitals.Builder vitals = activity.get()
                .setHeapMaxBytes(heap.maxBytes())
                .setHeapLiveBytes(heap.liveBytes())
                .setMemory(heap.use());
        fsyncs.sample(
                        TimeUnit.NANOSECONDS.toMillis(askedNanos),
                        vitals.getTraffic().getFsyncsList())
                .ifPresent(vitals::setFsyncTimes);
        if (clockAheadMillis != null) {
            vitals.setClockAheadMillis(clockAheadMillis);
        }
        Long full = trend.fullInSeconds();
        if (full != null) {
            vitals.setDiskFullInSeconds(full);
        }
        return vitals.build();
    }

    /**
     * Estimates the clock offset from a heartbeat reply. The manager's time is taken to be that of the midpoint of the
     * round trip, with an error of at most half the round trip (Cristian 1989, Probabilistic clock synchronization).
     *
     * @param managerMillis the manager's wall clock time; 0 if the reply has none
     */
    void answered(long managerMillis) {
        long roundTripMillis = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - askedNanos);
        if (managerMillis != 0 && roundTripMillis <= ROUND_TRIP_MAX_MILLIS) {
            clockAheadMillis = wallClock.millis() - roundTripMillis / 2 - managerMillis;
        }
    }
}
