package io.ringkv.manager.control.health;

import io.ringkv.rpc.Traffic;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** The counters of one server over the five minutes that the console's charts show. */
final class TrafficSamples {
    private static final long INTERVAL_MILLIS = 3_000;
    private static final int SAMPLES_MAX = 101;

    private final Deque<Traffic> samples = new ArrayDeque<>();
    private long lastMillis;

    void add(Traffic traffic) {
        if (traffic.getUptimeMillis() < lastMillis) {
            // The server has restarted, so the earlier times no longer compare with its clock.
            samples.clear();
        }
        if (traffic.getUptimeMillis() > 0
                && (samples.isEmpty() || traffic.getUptimeMillis() - lastMillis >= INTERVAL_MILLIS)) {
            lastMillis = traffic.getUptimeMillis();
            samples.addLast(traffic);
        }
        if (samples.size() > SAMPLES_MAX) {
            samples.removeFirst();
        }
    }

    /** The oldest first. */
    List<Traffic> all() {
        return List.copyOf(samples);
    }
}
