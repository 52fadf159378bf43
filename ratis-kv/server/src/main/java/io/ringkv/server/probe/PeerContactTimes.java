package io.ringkv.server.probe;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.jvm.Warmth;
import io.ringkv.rpc.PeerReport;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records when peers last answered this server's probes, and when they last probed it. Tracking both directions reveals
 * one-way faults. It also measures round trips. Thread-safe, but one thread does all the probing.
 */
public final class PeerContactTimes {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Maximum number of probing peers that are tracked: enough for any real cluster, and a bound if ids are forged. */
    private static final int ASKING_MAX = 1_024;

    /** The shortest of several round trips shows the distance, because load delays only some of them. */
    private static final int ROUND_TRIPS_KEPT = 5;

    /** The first probes include the time to connect. */
    private static final int ROUND_TRIPS_MIN = 3;

    private record Target(long answeredAt, List<Long> roundTripsNanos, boolean isFailing, long uptimeMillis) {}

    private final NanoClock clock;
    private final Map<ServerId, Target> probed = new ConcurrentSkipListMap<>();
    private final Map<ServerId, Long> askedAt = new ConcurrentSkipListMap<>();

    /** None yet. */
    public PeerContactTimes(NanoClock clock) {
        this.clock = clock;
    }

    /** Sets the probe targets. A target's unresponsive time counts from when it was first added. */
    void probe(Set<ServerId> targets) {
        probed.keySet().retainAll(targets);
        long now = clock.nanos();
        targets.forEach(target -> probed.putIfAbsent(target, new Target(now, List.of(), false, Warmth.UNKNOWN_MILLIS)));
    }

    long nowNanos() {
        return clock.nanos();
    }

    /** Records an answer from this server to a probe that was sent at that time. */
    void answered(ServerId server, long sentNanos, long uptimeMillis) {
        long now = clock.nanos();
        probed.computeIfPresent(
                server,
                (known, before) -> new Target(
                        now,
                        Stream.concat(Stream.of(now - sentNanos), before.roundTripsNanos().stream())
                                .limit(ROUND_TRIPS_KEPT)
                                .toList(),
                        false,
                        uptimeMillis));
    }

    /** For how long the JVM of a server had run when it last answered, or {@link Warmth#UNKNOWN_MILLIS}. */
    public long uptimeMillis(ServerId server) {
        Target target = probed.get(server);
        return target == null ? Warmth.UNKNOWN_MILLIS : target.uptimeMillis();
    }

    /** Records that a probe of this server got no answer. */
    void failed(ServerId server) {
        probed.computeIfPresent(
                server,
                (known, before) ->
                        new Target(before.answeredAt(), before.roundTripsNanos(), true, before.uptimeMillis()));
    }

    /** Whether this server probes others, and reaches none of them. */
    public boolean isIsolated() {
        return !probed.isEmpty() && probed.values().stream().allMatch(Target::isFailing);
    }

    /** Records a probe from this server. */
    public void asked(ServerId server) {
        if (askedAt.size() < ASKING_MAX || askedAt.containsKey(server)) {
            askedAt.put(server, clock.nanos());
        }
    }

    /**
     * Builds the reports for the manager: how long each target has been unresponsive, and when each peer last probed
     * this server.
     */
    public List<PeerReport> reports() {
        long now = clock.nanos();
        Map<ServerId, PeerReport.Builder> reports = new TreeMap<>();
        probed.forEach((server, target) -> {
            PeerReport.Builder report = PeerReport.newBuilder()
                    .setServerId(server.value())
                    .setSilentMillis(millis(now, target.answeredAt()))
                    .setFailing(target.isFailing());
            if (target.roundTripsNanos().size() >= ROUND_TRIPS_MIN) {
                report.setRoundTripMicros(TimeUnit.NANOSECONDS.toMicros(Collections.min(target.roundTripsNanos())));
            }
            reports.put(server, report);
        });
        askedAt.forEach((server, nanos) -> reports.computeIfAbsent(
                        server, first -> PeerReport.newBuilder().setServerId(server.value()))
                .setAskedMillis(millis(now, nanos)));
        List<PeerReport> all = new ArrayList<>();
        reports.values().forEach(report -> all.add(report.build()));
        return all;
    }

    private static long millis(long now, @Nullable Long then) {
        return then == null ? 0 : Math.max(0, (now - then) / NANOS_PER_MILLI);
    }
}
