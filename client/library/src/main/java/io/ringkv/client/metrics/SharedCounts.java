package io.ringkv.client.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Collections;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * The meters shared by all clients of one registry. A registry keeps only the first meter registered under a name, so
 * without sharing only the first client would be counted. Thread-safe.
 */
final class SharedCounts {
    private static final Map<MeterRegistry, SharedCounts> OF_REGISTRIES =
            Collections.synchronizedMap(new WeakHashMap<>());

    private final Map<Tags, DurationCount> durations = new ConcurrentHashMap<>();
    private final Set<IntSupplier> open = ConcurrentHashMap.newKeySet();

    private SharedCounts() {}

    /** Returns the meters of the registry, registering them on first use. */
    static SharedCounts of(MeterRegistry registry) {
        return OF_REGISTRIES.computeIfAbsent(registry, first -> {
            // Must not refer to the registry, or its weak key would never be collected.
            SharedCounts counts = new SharedCounts();
            Gauge.builder("ringkv_client_open_requests", counts, SharedCounts::openRequests)
                    .description("Outstanding requests")
                    .strongReference(true)
                    .register(first);
            return counts;
        });
    }

    /** Durations of requests with these tags. */
    DurationCount durations(MeterRegistry registry, Tags tags) {
        return durations.computeIfAbsent(
                tags,
                first -> DurationCount.register(
                        registry,
                        "ringkv_client_request_duration_seconds",
                        "Request latency, including retries",
                        first));
    }

    /** Adds a client to the gauge of open requests. */
    void add(IntSupplier openRequests) {
        open.add(openRequests);
    }

    /** Removes a closed client from the gauge. */
    void remove(IntSupplier openRequests) {
        open.remove(openRequests);
    }

    private double openRequests() {
        return open.stream().mapToInt(IntSupplier::getAsInt).sum();
    }
}
