package io.ringkv.admission;

import static io.ringkv.metrics.SlowRequestLines.millis;

import com.google.common.cache.CacheBuilder;
import io.ringkv.common.time.NanoClock;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.fairness.FairShares;
import io.ringkv.fairness.FreshLeases;
import io.ringkv.metrics.Samples;
import io.ringkv.metrics.SlowRequestLines;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The shares of the keyspaces on one server, and the record of who waits and why. Thread-safe.
 *
 * <p>The etcd ports see only this server's clients, whereas the keyspaces of a shard meet at its leader, whichever
 * nodes their clients use. So each of the two places has its own {@link FairShares}.
 */
public final class Admission {
    private static final Logger LOG = LoggerFactory.getLogger(Admission.class);

    /** Bounds the labels. The pair of a keyspace and a reason that was used least recently is dropped first. */
    static final int SERIES_MAX = 200;

    /**
     * A pair is dropped this long after its last wait, so that deleted keyspaces leave no series. It spans two scrapes.
     */
    static final Duration SERIES_KEPT_FOR = Duration.ofMinutes(2);

    /** Bounds the heartbeat. */
    static final int SLOWED_MAX = 10;

    /** A keyspace counts as slowed for this long after its last wait or refusal. */
    static final Duration SLOWED_FOR = Duration.ofSeconds(10);

    private record Series(String keyspace, WaitReason reason) {}

    private static final class Waits {
        final LongAdder nanos = new LongAdder();
        final LongAdder refusals = new LongAdder();
        volatile long lastNanos;

        Waits(long nowNanos) {
            lastNanos = nowNanos;
        }
    }

    private final long slowNanos;
    private final NanoClock clock;
    private final CpuPressure pressure;
    private final FairShares inPorts;
    private final FairShares atShards;
    private final FreshLeases freshLeases;

    /** Apart from those of the shards, so that the calls of a slowed keyspace do not hide other slow requests. */
    private final SlowRequestLines lines = new SlowRequestLines();

    private final Map<Series, Waits> waits = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumSize(SERIES_MAX)
            .<Series, Waits>build()
            .asMap();

    /**
     * @param slows whether busy keyspaces are slowed for the sake of the others
     * @param slowRequest a call that has waited, and takes at least this long, is logged
     */
    public Admission(boolean slows, Duration slowRequest, NanoClock clock, CpuPressure pressure) {
        this.pressure = pressure;
        this.slowNanos = slowRequest.toNanos();
        this.clock = clock;
        this.freshLeases = new FreshLeases(clock.nanos());
        this.inPorts = new FairShares(slows, clock.nanos(), notice -> log("port", notice));
        this.atShards = new FairShares(slows, clock.nanos(), notice -> log("shard", notice));
    }

    private static void log(String place, FairShares.Notice notice) {
        LOG.info(
                "event=keyspace-slowed keyspace={} by={} rate={} limit={} others={} usual={}",
                notice.keyspace(),
                place,
                notice.rate(),
                notice.limit(),
                millis(notice.othersNanos()),
                millis(notice.usualNanos()));
    }

    public CpuPressure pressure() {
        return pressure;
    }

    public FreshLeases freshLeases() {
        return freshLeases;
    }

    /** The clock of both shares. That of an event loop has another origin. */
    public NanoClock clock() {
        return clock;
    }

    public FairShares inPorts() {
        return inPorts;
    }

    public FairShares atShards() {
        return atShards;
    }

    public void waited(String keyspace, WaitReason reason, long nanos) {
        waitsOf(keyspace, reason).nanos.add(nanos);
    }

    public void refused(String keyspace, WaitReason reason) {
        waitsOf(keyspace, reason).refusals.increment();
    }

    private Waits waitsOf(String keyspace, WaitReason reason) {
        long now = clock.nanos();
        Waits counted = waits.computeIfAbsent(new Series(keyspace, reason), first -> new Waits(now));
        counted.lastNanos = now;
        return counted;
    }

    /** The keyspaces that were slowed most recently, each with the label of its latest reason. */
    public Map<String, String> slowed() {
        record Slowed(Series series, long agoNanos) {}
        long now = clock.nanos();
        Map<String, String> reasons = new TreeMap<>();
        waits.entrySet().stream()
                .map(each -> new Slowed(each.getKey(), now - each.getValue().lastNanos))
                .filter(each -> each.series.reason.limitsRate() && each.agoNanos < SLOWED_FOR.toNanos())
                // A request can name anything, and a heartbeat has to stay small.
                .filter(each -> KeyspaceMessages.isName(each.series.keyspace))
                .sorted(Comparator.comparingLong(Slowed::agoNanos))
                .forEachOrdered(each -> {
                    if (reasons.size() < SLOWED_MAX) {
                        reasons.putIfAbsent(each.series.keyspace, each.series.reason.label());
                    }
                });
        return reasons;
    }

    /**
     * A call on an etcd port that has waited for admission.
     *
     * @param reason that of its longest wait
     */
    public record DelayedCall(
            String method, String keyspace, String outcome, long totalNanos, long waitedNanos, WaitReason reason) {}

    /** Logs a call that has ended, if it was slow. */
    public void ended(DelayedCall call) {
        long skipped =
                call.totalNanos < slowNanos ? SlowRequestLines.SKIPPED : lines.take(clock.nanos(), call.totalNanos);
        if (skipped != SlowRequestLines.SKIPPED) {
            LOG.info(
                    "event=slow-request op={} keyspace={} outcome={} total={} admission={} reason={} skipped={}",
                    call.method,
                    call.keyspace,
                    call.outcome,
                    millis(call.totalNanos),
                    millis(call.waitedNanos),
                    call.reason.label(),
                    skipped);
        }
    }

    public void sample(Samples samples) {
        String help = "Work that each keyspace may cause, in small requests per second; 0 while there is no limit";
        samples.gauge("ringkv_admission_limit", help, inPorts.limit(clock.nanos()), "by", "port");
        samples.gauge("ringkv_admission_limit", help, atShards.limit(clock.nanos()), "by", "shard");
        waits.values().removeIf(counted -> clock.nanos() - counted.lastNanos > SERIES_KEPT_FOR.toNanos());
        waits.forEach((series, counted) -> {
            String[] labels = {"keyspace", series.keyspace, "reason", series.reason.label()};
            samples.counter(
                    "ringkv_admission_wait_seconds_total",
                    "Time that the requests of a keyspace have waited for admission",
                    counted.nanos.sum() / 1e9,
                    labels);
            samples.counter(
                    "ringkv_admission_refusals_total",
                    "Requests of a keyspace that were refused admission",
                    counted.refusals.sum(),
                    labels);
        });
    }
}
