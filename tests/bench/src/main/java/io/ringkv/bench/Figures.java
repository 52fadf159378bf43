package io.ringkv.bench;

import io.ringkv.cli.bench.BenchResult;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/** The result of a step: numbers by name, such as {@code rate}, {@code p99} and {@code failed}. Not thread-safe. */
public final class Figures {
    /** Operations that failed. The name may have a prefix. */
    public static final String FAILED = "failed";

    /** Operations that failed during a crash or an overload, which is no fault of the run. */
    public static final String LOST = "lost";

    private final Map<String, Double> values = new LinkedHashMap<>();

    /** The rate per second, the latencies in milliseconds, and the servers' CPU microseconds per operation. */
    static Figures of(BenchResult result, long moreFailures) {
        Figures figures = new Figures()
                .with("rate", result.operationsPerSecond())
                .with(FAILED, (double) (result.failures() + moreFailures))
                .with("cpu", result.serverCpuSeconds().orElse(Double.NaN) * 1e6 / result.operations());
        return result.operations() == 0
                ? figures
                : figures.with("p50", result.percentileMillis(50)).with("p99", result.percentileMillis(99));
    }

    /** The median, p99 and maximum in milliseconds, or nothing if there are no latencies. */
    static Figures ofLatencies(long[] sortedNanos) {
        Figures figures = new Figures();
        if (sortedNanos.length > 0) {
            figures.with("p50", millisAt(sortedNanos, 0.5))
                    .with("p99", millisAt(sortedNanos, 0.99))
                    .with("max", millisAt(sortedNanos, 1));
        }
        return figures;
    }

    private static double millisAt(long[] sortedNanos, double quantile) {
        return sortedNanos[(int) Math.ceil(quantile * sortedNanos.length) - 1] / 1e6;
    }

    /** Reads the format of {@link #toString}. */
    public static Figures parse(String line) {
        Figures figures = new Figures();
        for (String word : line.split(" ", -1)) {
            if (!word.isEmpty()) {
                String[] pair = word.split("=", 2);
                figures.with(pair[0], Double.parseDouble(pair[1]));
            }
        }
        return figures;
    }

    /** Sets a figure, unless it is unknown, as is the cost per operation of a window without operations. */
    public Figures with(String name, double value) {
        if (Double.isFinite(value)) {
            values.put(name, value);
        }
        return this;
    }

    /** Adds other figures, with a prefix before each name. */
    public Figures with(String prefix, Figures others) {
        others.values.forEach((name, value) -> values.put(prefix + name, value));
        return this;
    }

    /** Returns a figure, or NaN. */
    public double get(String name) {
        return values.getOrDefault(name, Double.NaN);
    }

    public Map<String, Double> asMap() {
        return new LinkedHashMap<>(values);
    }

    @Override
    public String toString() {
        return values.entrySet().stream().map(String::valueOf).collect(Collectors.joining(" "));
    }
}
