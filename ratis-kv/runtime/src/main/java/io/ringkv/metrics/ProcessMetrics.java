package io.ringkv.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.ringkv.common.concurrent.Threads;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All metrics of one server or manager. Components count events in the {@link #registry}; what a process knows anyway
 * is read from a {@linkplain #addSource source} during a scrape. A process that is never scraped starts no thread and
 * does not watch the JVM. Thread-safe.
 */
public final class ProcessMetrics implements AutoCloseable {

    /** The media type of a scrape. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ExecutorService thread = Executors.newSingleThreadExecutor(Threads.named("metrics"));
    private CompletableFuture<String> latest = CompletableFuture.completedFuture("");

    /** Confined to the scrape thread. */
    private @Nullable JvmGcMetrics collections;

    public MeterRegistry registry() {
        return registry;
    }

    /** Adds a source that every scrape calls. It may block. */
    public void addSource(Consumer<Samples> source) {
        register(registry, source);
    }

    /** Returns the values of one source in Prometheus' text format. */
    public static String format(Consumer<Samples> source) {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        register(registry, source);
        return registry.scrape();
    }

    private static void register(PrometheusMeterRegistry registry, Consumer<Samples> source) {
        MultiCollector collector = () -> {
            Samples samples = new Samples();
            source.accept(samples);
            return samples.snapshots();
        };
        registry.getPrometheusRegistry().register(collector);
    }

    /** Returns all metrics in Prometheus' text format. Concurrent callers share one scrape, so none queue up. */
    public synchronized CompletionStage<String> scrape() {
        if (thread.isShutdown()) {
            return CompletableFuture.failedFuture(
                    new RingKvException(ErrorCode.SHUTTING_DOWN, "This process is shutting down"));
        }
        if (latest.isDone()) {
            latest = CompletableFuture.supplyAsync(this::read, thread);
        }
        return latest.minimalCompletionStage();
    }

    private String read() {
        if (collections == null) {
            collections = new JvmGcMetrics();
            collections.bindTo(registry);
            new JvmMemoryMetrics().bindTo(registry);
            new JvmThreadMetrics().bindTo(registry);
            new ProcessorMetrics().bindTo(registry);
            new FileDescriptorMetrics().bindTo(registry);
            new UptimeMetrics().bindTo(registry);
        }
        return registry.scrape();
    }

    /** Refuses further scrapes. Does not wait for a running one, which a hung disk could block. */
    @Override
    public synchronized void close() {
        if (!thread.isShutdown()) {
            thread.execute(() -> {
                if (collections != null) {
                    collections.close();
                }
            });
            thread.shutdown();
        }
    }
}
