package io.ringkv.server.agent;

import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.Vitals;
import io.ringkv.server.disk.DiskSpace;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How a server is: its disk, its memory, its clock. Said with every heartbeat, for people; nothing is decided by it.
 *
 * <p>Made anywhere, then used by the agent's thread.
 */
public final class ServerVitals {
    /** An answer that took longer says too little about the time at which it was given. */
    private static final long ROUND_TRIP_MAX_MILLIS = 1_000;

    /** Memory of this process. */
    public interface Heap {
        /** Most that it may use, in bytes. */
        long maxBytes();

        /** What the last collection of all garbage left, in bytes; 0 if there was none yet. */
        long liveBytes();
    }

    private final DiskSpace space;
    private final Heap heap;
    private final NanoClock clock;
    private final InstantSource wallClock;
    private final DiskTrend trend = new DiskTrend();
    private long askedNanos;
    private @Nullable Long clockAheadMillis;

    /**
     * Vitals of this process.
     *
     * @param space of the data directory's disk
     * @param clock measures how long answers take
     * @param wallClock time of day, compared with that of the manager
     */
    public ServerVitals(DiskSpace space, Heap heap, NanoClock clock, InstantSource wallClock) {
        this.space = space;
        this.heap = heap;
        this.clock = clock;
        this.wallClock = wallClock;
    }

    DiskSpace space() {
        return space;
    }

    /** What is said now; a heartbeat with it is about to leave. */
    Vitals report() {
        askedNanos = clock.nanos();
        trend.look(TimeUnit.NANOSECONDS.toMillis(askedNanos), space.freeBytes());
        Vitals.Builder vitals =
                Vitals.newBuilder().setHeapMaxBytes(heap.maxBytes()).setHeapLiveBytes(heap.liveBytes());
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
     * The heartbeat was answered. The manager's time is that of the middle between question and answer, give or take half the
     * time between them (Cristian 1989, Probabilistic clock synchronization).
     *
     * @param managerMillis time of day at the manager; 0 if it did not say
     */
    void answered(long managerMillis) {
        long roundTripMillis = TimeUnit.NANOSECONDS.toMillis(clock.nanos() - askedNanos);
        if (managerMillis != 0 && roundTripMillis <= ROUND_TRIP_MAX_MILLIS) {
            clockAheadMillis = wallClock.millis() - roundTripMillis / 2 - managerMillis;
        }
    }
}
