package io.ringkv.client.operation;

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
 * What all clients of a registry count together. A registry keeps the first meter of a name, whoever registers another one: without this
 * only the first client would count. Thread-safe.
 */
final class SharedCounts {
    private static final Map<MeterRegistry, SharedCounts> OF_REGISTRIES =
            Collections.synchronizedMap(new WeakHashMap<>());

    private final Map<Tags, DurationCount> durations = new ConcurrentHashMap<>();
    private final Set<IntSupplier> open = ConcurrentHashMap.newKeySet();

    private SharedCounts() {}

    /** Those of the registry, which are registered when they are asked for first. */
    static SharedCounts of(MeterRegistry registry) {
        return OF_REGISTRIES.computeIfAbsent(registry, first -> {
            // Must not refer to the registry, which would never be forgotten then.
            SharedCounts counts = new SharedCounts();
            Gauge.builder("ringkv_client_open_requests", counts, SharedCounts::openRequests)
                    .description("Unanswered requests")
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
                        "Time from call to answer, retries included",
                        first));
    }

    /** A client begins to count. */
    void add(IntSupplier openRequests) {
        open.add(openRequests);
    }

    /** It was closed. */
    void remove(IntSupplier openRequests) {
        open.remove(openRequests);
    }

    private double openRequests() {
        return open.stream().mapToInt(IntSupplier::getAsInt).sum();
    }
}
