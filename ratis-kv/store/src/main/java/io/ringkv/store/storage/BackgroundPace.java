package io.ringkv.store.storage;

import io.ringkv.admission.CpuPressure;
import io.ringkv.common.time.NanoClock;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/**
 * Lets the flushes, merges, snapshots and splits of a server rest as the {@link CpuPressure} demands. The replicas of a
 * shard do this work at the same moment, and at full speed it would delay every request for about a second.
 * Thread-safe.
 *
 * <p>Invariant: a job never rests while somebody waits for it, or while it has written less than {@link #LEAD} times
 * what the log has brought since it began. So resting cannot make merges fall behind, and makes a job at most four
 * times as long.
 */
public final class BackgroundPace {
    /** About a millisecond of work, which is how long a request may have to wait for the CPU. */
    private static final int SLICE_BYTES = 64 << 10;

    /** More than the bytes that history, flushes and merges write for a byte of the log. */
    private static final int LEAD = 32;

    private static final long REST_NANOS_MAX = 20_000_000;

    /** A wait for background work. */
    public interface Hurry extends AutoCloseable {
        @Override
        void close();
    }

    private final NanoClock clock;
    private final LongConsumer sleepNanos;
    private final CpuPressure pressure;
    private final AtomicLong entryBytes = new AtomicLong();
    private final AtomicInteger waiters = new AtomicInteger();

    private final AtomicLong restedNanos = new AtomicLong();

    public BackgroundPace(NanoClock clock, LongConsumer sleepNanos, CpuPressure pressure) {
        this.clock = clock;
        this.sleepNanos = sleepNanos;
        this.pressure = pressure;
    }

    /** Call it for each log entry that a replica of the server applies. */
    public void noteEntry(int bytes) {
        entryBytes.addAndGet(bytes);
        pressure.noteRequest();
    }

    /** The time that all jobs have rested. */
    public long restedNanos() {
        return restedNanos.get();
    }

    /** Lets all jobs run at full speed until the result is closed. */
    public Hurry hurry() {
        waiters.incrementAndGet();
        return waiters::decrementAndGet;
    }

    /** Begins a job. Its thread passes the size of each record that it writes to the result, which may sleep. */
    public IntConsumer newJob() {
        return new Job();
    }

    private final class Job implements IntConsumer {
        private final long entryBytesBefore = entryBytes.get();

        private long written;
        private long sliceEnd = SLICE_BYTES;
        private long sliceBeganNanos = clock.nanos();

        @Override
        public void accept(int bytes) {
            written += bytes;
            if (written < sliceEnd) {
                return;
            }
            if (waiters.get() == 0 && written > LEAD * (entryBytes.get() - entryBytesBefore)) {
                long restNanos = Math.min(pressure.restNanos(clock.nanos() - sliceBeganNanos), REST_NANOS_MAX);
                restedNanos.addAndGet(restNanos);
                sleepNanos.accept(restNanos);
            }
            sliceEnd = written + SLICE_BYTES;
            sliceBeganNanos = clock.nanos();
        }
    }
}
