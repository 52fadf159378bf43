package io.ringkv.client.metrics;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.rpc.OperationType;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.IntSupplier;

/** The metrics of a client's requests. One thread records them; any thread may read the registry. */
public final class OperationMetrics {

    private final MeterRegistry registry;
    private final SharedCounts shared;
    private final IntSupplier open;
    private final Map<OperationType, Map<ErrorFamily, DurationCount>> durations = new EnumMap<>(OperationType.class);
    private final Map<ErrorFamily, Counter> retries = new EnumMap<>(ErrorFamily.class);
    private final Counter redirects;
    private final Counter resolutions;
    private final Counter refused;

    public OperationMetrics(MeterRegistry registry, IntSupplier open) {
        this.registry = registry;
        this.shared = SharedCounts.of(registry);
        this.open = open;
        shared.add(open);
        this.redirects = Counter.builder("ringkv_client_redirects_total")
                .description("Requests retried immediately after a redirect")
                .register(registry);
        this.resolutions = Counter.builder("ringkv_client_resolutions_total")
                .description("Writes whose outcome had to be queried")
                .register(registry);
        this.refused = Counter.builder("ringkv_client_refused_total")
                .description("Requests rejected because the client has too many outstanding requests")
                .register(registry);
    }

    /** Removes the client from the gauge of open requests. Its other counts remain. */
    public void close() {
        shared.remove(open);
    }

    public void finished(OperationType type, ErrorCode code, long nanos) {
        durations
                .computeIfAbsent(type, any -> new EnumMap<>(ErrorFamily.class))
                .computeIfAbsent(code.family(), family -> durations(type, family))
                .record(nanos);
    }

    private DurationCount durations(OperationType type, ErrorFamily outcome) {
        String name = type.name().substring("OPERATION_TYPE_".length()).toLowerCase(Locale.ROOT);
        return shared.durations(
                registry, Tags.of("op", name, "outcome", outcome.name().toLowerCase(Locale.ROOT)));
    }

    public void retried(ErrorCode cause) {
        retries.computeIfAbsent(cause.family(), this::retryCounter).increment();
    }

    private Counter retryCounter(ErrorFamily cause) {
        return Counter.builder("ringkv_client_retries_total")
                .description("Retries, by the error family of the previous attempt")
                .tag("cause", cause.name().toLowerCase(Locale.ROOT))
                .register(registry);
    }

    public void redirected() {
        redirects.increment();
    }

    public void resolving() {
        resolutions.increment();
    }

    public void refused() {
        refused.increment();
    }
}
