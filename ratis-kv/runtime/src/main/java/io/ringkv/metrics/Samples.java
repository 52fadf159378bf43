package io.ringkv.metrics;

import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import io.ringkv.support.build.BuildVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the values that one scrape reads from the state of a process. Labels are given as name, value, name, value.
 * A label's values must come from a small fixed set, never from a key or a shard number. Not thread-safe.
 */
public final class Samples {
    private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
    private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
    private final Map<String, HistogramSnapshot.Builder> histograms = new HashMap<>();
    private final List<MetricSnapshot> complete = new ArrayList<>();

    Samples() {}

    /** Adds one series of a gauge. */
    public void gauge(String name, String help, long value, String... labels) {
        gauge(name, help, (double) value, labels);
    }

    /** Adds one series of a gauge that has fractions. */
    public void gauge(String name, String help, double value, String... labels) {
        gauges.computeIfAbsent(name, first -> GaugeSnapshot.builder().name(name).help(help))
                .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                        .labels(Labels.of(labels))
                        .value(value)
                        .build());
    }

    /** Adds one series of a counter, whose name ends with {@code _total}. */
    public void counter(String name, String help, long value, String... labels) {
        counter(name, help, (double) value, labels);
    }

    /** Adds one series of a counter that has fractions. */
    public void counter(String name, String help, double value, String... labels) {
        counters.computeIfAbsent(
                        name,
                        first -> CounterSnapshot.builder()
                                .name(name.substring(0, name.lastIndexOf("_total")))
                                .help(help))
                .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                        .labels(Labels.of(labels))
                        .value(value)
                        .build());
    }

    /** Adds one series of a histogram. */
    public void histogram(String name, String help, LatencyHistogram durations, String... labels) {
        histograms
                .computeIfAbsent(
                        name, first -> HistogramSnapshot.builder().name(name).help(help))
                .dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                        .labels(Labels.of(labels))
                        .classicHistogramBuckets(
                                ClassicHistogramBuckets.of(LatencyHistogram.boundsSeconds(), durations.counts()))
                        .sum(durations.sumSeconds())
                        .build());
    }

    /**
     * Adds what servers and managers both report about themselves.
     *
     * @param role {@code server}, {@code manager} or {@code node}
     * @param diskBytes the size of the disk that holds the data directory; 0 if it is unknown
     */
    public void process(String role, String label, long freeBytes, long diskBytes, int losses) {
        complete.add(InfoSnapshot.builder()
                .name("ringkv_build")
                .help("The role, label and version of this process")
                .dataPoint(InfoSnapshot.InfoDataPointSnapshot.builder()
                        .labels(Labels.of("role", role, "name", label, "version", BuildVersion.withCommit()))
                        .build())
                .build());
        gauge("ringkv_data_losses", "Reports of lost writes that no operator has acknowledged", losses);
        if (diskBytes > 0) {
            gauge("ringkv_disk_free_bytes", "Free space on the disk of the data directory", freeBytes);
            gauge("ringkv_disk_size_bytes", "Size of the disk of the data directory", diskBytes);
        }
    }

    MetricSnapshots snapshots() {
        List<MetricSnapshot> all = new ArrayList<>(complete);
        gauges.values().forEach(gauge -> all.add(gauge.build()));
        counters.values().forEach(counter -> all.add(counter.build()));
        histograms.values().forEach(histogram -> all.add(histogram.build()));
        return new MetricSnapshots(all);
    }
}
