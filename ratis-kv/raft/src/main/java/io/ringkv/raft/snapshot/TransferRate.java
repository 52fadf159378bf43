package io.ringkv.raft.snapshot;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import java.util.concurrent.TimeUnit;

/**
 * Limits the total rate, in bytes per second, at which this process sends snapshots. Senders wait in turn, each for its
 * own bytes. A sender that was briefly held up, as by busy cores, makes up for it; idle time earns no credit. Under
 * {@link CpuPressure}, the rate falls to its share.
 *
 * <p>Each wait is bounded, because a member that receives nothing for an election timeout would start an election. With
 * very many concurrent transfers the rate is therefore exceeded.
 *
 * <p>Thread-safe.
 */
public final class TransferRate {
    private final NanoClock clock;
    private final long bytesPerSecond;
    private final long longestWaitNanos;
    private CpuPressure pressure = CpuPressure.NONE;
    private boolean used;
    private long sentBytes;
    private long freeAtNanos;

    /**
     * Begins idle.
     *
     * @param longestWaitMillis longest wait before anything is sent
     */
    public TransferRate(NanoClock clock, long bytesPerSecond, long longestWaitMillis) {
        if (bytesPerSecond < 1 || longestWaitMillis < 0) {
            throw new IllegalArgumentException("transfer rate: " + bytesPerSecond + " bytes per second, waits of up to "
                    + longestWaitMillis + " ms (expected: 1 or more, 0 or more)");
        }
        this.clock = clock;
        this.bytesPerSecond = bytesPerSecond;
        this.longestWaitNanos = TimeUnit.MILLISECONDS.toNanos(longestWaitMillis);
    }

    public synchronized void paceBy(CpuPressure cpu) {
        pressure = cpu;
    }

    /** Reserves the bytes and returns how many nanoseconds to wait before sending them. */
    synchronized long reserve(long bytes) {
        long now = clock.nanos();
        boolean wasIdle = !used || now - freeAtNanos > longestWaitNanos;
        long dueInNanos = wasIdle ? 0 : Math.min(freeAtNanos - now, longestWaitNanos);
        used = true;
        sentBytes += bytes;
        freeAtNanos = now + dueInNanos + Math.round(bytes * (1e9 / bytesPerSecond) / pressure.backgroundShare());
        return Math.max(0, dueInNanos);
    }

    /** All bytes that were sent so far. */
    public synchronized long sentBytes() {
        return sentBytes;
    }

    /** Waits until so many bytes may be sent. */
    public void acquire(long bytes) throws InterruptedException {
        TimeUnit.NANOSECONDS.sleep(reserve(bytes));
    }
}
