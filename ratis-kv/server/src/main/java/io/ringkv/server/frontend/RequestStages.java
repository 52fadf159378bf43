package io.ringkv.server.frontend;

import static io.ringkv.metrics.SlowRequestLines.millis;

import io.ringkv.common.error.ErrorCode;
import io.ringkv.metrics.LatencyHistogram;
import io.ringkv.metrics.PauseTime;
import io.ringkv.metrics.Samples;
import io.ringkv.metrics.SlowRequestLines;
import io.ringkv.rpc.OperationType;
import io.ringkv.store.engine.EntryTimes;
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
 * Divides the time of each request into stages, keeps a histogram for each stage, and logs slow requests: a sample of
 * them, or all at the level DEBUG. Thread-safe.
 *
 * <p>Invariant: the stages of a request add up to its duration. A pause of the JVM is reported as well, and overlaps
 * them.
 */
public final class RequestStages {
    private static final Logger LOG = LoggerFactory.getLogger(RequestStages.class);

    /** The stages in the order in which a request passes them. docs/operate/troubleshooting.md describes them. */
    private enum Stage {
        ADMISSION,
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
    private final SlowRequestLines lines = new SlowRequestLines();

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
        long skipped = SlowRequestLines.SKIPPED;
        if (nowNanos - times.arrivedNanos >= slowNanos) {
            slowRequests.incrementAndGet();
            skipped = LOG.isDebugEnabled() ? 0 : lines.take(nowNanos, nowNanos - times.arrivedNanos);
        }
        StringBuilder line = skipped == SlowRequestLines.SKIPPED ? null : new StringBuilder();
        long at = times.arrivedNanos;
        if (times.slowedNanos > 0) {
            at = stage(Stage.ADMISSION, at, Math.min(at + times.slowedNanos, nowNanos), line);
        }
        if (times.isConfirmed) {
            at = stage(Stage.BARRIER, at, times.confirmedNanos, line);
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
        return line == null ? null : "total=" + millis(nowNanos - times.arrivedNanos) + line + " skipped=" + skipped;
    }

    void answered(Times times, long nowNanos, OperationType type, int shard, ErrorCode outcome) {
        String fields = record(times, nowNanos);
        if (fields != null) {
            LOG.info("event=slow-request op={} shard={} outcome={} {}", labelOf(type), shard, outcome, fields);
        }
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

        /** The request waits this long for its keyspace's turn, before all other stages. */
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

        /**
         * The write is on its way to the log. Unless it is {@link #applied}, the rest of its time counts as
         * replication.
         */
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
