package io.ringkv.server.probe;

import io.ringkv.common.id.ServerId;
import io.ringkv.common.time.NanoClock;
import io.ringkv.rpc.PeerReport;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Records when peers last answered this server's probes, and when they last probed it. Tracking both directions reveals
 * one-way faults. Thread-safe.
 */
public final class PeerContactTimes {

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** Maximum number of probing peers that are tracked: enough for any real cluster, and a bound if ids are forged. */
    private static final int ASKING_MAX = 1_024;

    private final NanoClock clock;
    private final Map<ServerId, Long> answeredAt = new ConcurrentSkipListMap<>();
    private final Map<ServerId, Long> askedAt = new ConcurrentSkipListMap<>();

    /** None yet. */
    public PeerContactTimes(NanoClock clock) {
        this.clock = clock;
    }

    /** Sets the probe targets. A target's unresponsive time counts from when it was first added. */
    void probe(Set<ServerId> targets) {
        answeredAt.keySet().retainAll(targets);
        long now = clock.nanos();
        targets.forEach(target -> answeredAt.putIfAbsent(target, now));
    }

    /** Records an answer from this server. */
    void answered(ServerId server) {
        long now = clock.nanos();
        answeredAt.computeIfPresent(server, (known, before) -> now);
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
        answeredAt.forEach((server, nanos) -> reports.put(
                server, PeerReport.newBuilder().setServerId(server.value()).setSilentMillis(millis(now, nanos))));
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
