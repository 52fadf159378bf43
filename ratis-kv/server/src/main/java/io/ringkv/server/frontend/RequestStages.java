package io.ringkv.server.frontend;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.PauseTime;
import io.ringkv.metrics.Samples;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.engine.EntryTimes;
import java.time.Duration;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides the time of each request into stages, keeps a histogram for each stage, and logs slow requests. Thread-safe.
 *
 * <p>Invariant: the stages of a request add up to its duration. A pause of the JVM is reported as well, and overlaps them.
 */
public final class RequestStages {
    private static final Logger LOG = LoggerFactory.getLogger(RequestStages.class);

    /** In an overload all requests are slow, and logging them would add to it. */
    private static final long LINE_INTERVAL_NANOS = 1_000_000_000;

    /** The stages in the order in which a request passes them. docs/operate/troubleshooting.md describes them. */
    private enum Stage {
        BARRIER,
        QUEUE,
        FSYNC,
        REPLICATION,
        APPLY,
        READ,
        REPLY,
        PAUSE;

        final String label = name().toLowerCase(Locale.ROOT);
    }

    private final long slowNanos;
    private final PauseTime pauses;
    private final Map<Stage, LatencyHistogram> histograms = new EnumMap<>(Stage.class);
    private final AtomicLong slowRequests = new AtomicLong();
    private final AtomicLong skippedLines = new AtomicLong();

    // Guarded by this.
    private long lastLineAtNanos;
    private long lastLineTookNanos;

    /** @param slow a request that takes at least this long is logged */
    public RequestStages(Duration slow, PauseTime pauses) {
        this.slowNanos = slow.toNanos();
        this.pauses = pauses;
        EnumSet.allOf(Stage.class).forEach(stage -> histograms.put(stage, new LatencyHistogram()));
    }

    Times arrived(long nowNanos) {
        return new Times(nowNanos, pauses.totalNanos(nowNanos));
    }

    /** Records the request, and returns the fields of its line in the log if it gets one. */
    @Nullable
    String record(Times times, long nowNanos) {
        StringBuilder line = null;
        if (nowNanos - times.arrivedNanos >= slowNanos) {
            slowRequests.incrementAndGet();
            line = takeLine(nowNanos, nowNanos - times.arrivedNanos) ? new StringBuilder() : null;
        }
        long at = times.arrivedNanos;
        if (times.isConfirmed) {
            at = stage(Stage.BARRIER, at, times.confirmedNanos - times.slowedNanos, line);
        }
        at = stage(Stage.QUEUE, at, times.begun == null ? nowNanos : times.begunNanos, line);
        Stage last = times.begun;
        EntryTimes entry = times.entry;
        if (entry != null) {
            at = stage(Stage.FSYNC, at, entry.fsyncedNanos(), line);
            at = stage(Stage.REPLICATION, at, entry.committedNanos(), line);
            at = stage(Stage.APPLY, at, entry.appliedNanos(), line);
            last = Stage.REPLY;
        }
        if (last != null) {
            stage(last, at, nowNanos, line);
        }
        long paused = pauses.totalNanos(nowNanos) - times.pausedNanos;
        if (paused > 0) {
            stage(Stage.PAUSE, 0, paused, line);
        }
        return line == null
                ? null
                : "total=" + millis(nowNanos - times.arrivedNanos) + line + " skipped=" + skippedLines.getAndSet(0);
    }

    void answered(Times times, long nowNanos, OperationType type, int shard, ErrorCode outcome) {
        String fields = record(times, nowNanos);
        if (fields != null) {
            LOG.info("event=slow-request op={} shard={} outcome={} {}", labelOf(type), shard, outcome, fields);
        }
    }

    /** A request that took twice as long as the last one in the log need not wait, or the first of a stall would hide its worst. */
    private synchronized boolean takeLine(long nowNanos, long tookNanos) {
        if (tookNanos >= 2 * lastLineTookNanos || nowNanos - lastLineAtNanos >= LINE_INTERVAL_NANOS) {
            lastLineAtNanos = nowNanos;
            lastLineTookNanos = tookNanos;
            return true;
        }
        skippedLines.incrementAndGet();
        return false;
    }

    /** Records a stage, and returns its end. */
    private long stage(Stage stage, long fromNanos, long untilNanos, @Nullable StringBuilder line) {
        long nanos = Math.max(0, untilNanos - fromNanos);
        Objects.requireNonNull(histograms.get(stage)).record(nanos);
        if (line != null) {
            line.append(' ').append(stage.label).append('=').append(millis(nanos));
        }
        return fromNanos + nanos;
    }

    private static String millis(long nanos) {
        return String.format(Locale.ROOT, "%.1fms", nanos / 1e6);
    }

    public void sample(Samples samples) {
        histograms.forEach((stage, durations) -> samples.histogram(
                "ringkv_request_stage_duration_seconds",
                "Time that requests spent in each stage",
                durations,
                "stage",
                stage.label));
        samples.counter(
                "ringkv_slow_requests_total", "Requests that took frontend.slow-request or longer", slowRequests.get());
    }

    /** When one request reached each stage, by the frontend's clock. Used by the thread that has the request. */
    public static final class Times {
        private final long arrivedNanos;
        private final long pausedNanos;

        private boolean isConfirmed;
        private long confirmedNanos;
        private long slowedNanos;

        /** The stage that follows the queue; null while the request is queued. */
        private @Nullable Stage begun;

        private long begunNanos;
        private @Nullable EntryTimes entry;

        private Times(long arrivedNanos, long pausedNanos) {
            this.arrivedNanos = arrivedNanos;
            this.pausedNanos = pausedNanos;
        }

        /** The request waits this long for its keyspace's turn, before all other stages. That counts as time in the queue. */
        public void slowed(long nanos) {
            slowedNanos = nanos;
        }

        /** The barrier has released the read. Only the first call counts. */
        public void confirmed(long nowNanos) {
            if (!isConfirmed && begun == null) {
                isConfirmed = true;
                confirmedNanos = nowNanos;
            }
        }

        /** The read is being executed. Earlier executions count as time in the queue. */
        public void reading(long nowNanos) {
            begun = Stage.READ;
            begunNanos = nowNanos;
        }

        /** The write is on its way to the log. Unless it is {@link #applied}, the rest of its time counts as replication. */
        public void proposed(long nowNanos) {
            begun = Stage.REPLICATION;
            begunNanos = nowNanos;
            entry = null;
        }

        public void applied(EntryTimes times) {
            entry = times;
        }
    }

    static String labelOf(OperationType type) {
        return type.name().replace("OPERATION_TYPE_", "").toLowerCase(Locale.ROOT);
    }
}
