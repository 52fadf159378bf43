package io.ringkv.bench;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The outcomes of the calls that were due in one phase of an {@link OrdinaryDay}. Thread-safe. */
final class Phase {
    static final String HEADER = "PHASE                CALLS   FAILED     OK/S   P50 MS   P99 MS   MAX MS  CORES";
    private static final int ERROR_CHARS = 60;

    private final String name;
    private final LongStream.Builder latencies = LongStream.builder();
    private final Map<String, Integer> errors = new TreeMap<>();
    private double seconds;
    private double cpuSeconds;

    Phase(String name) {
        this.name = name;
    }

    /** Failed calls count in the latencies too. */
    synchronized void add(long latencyNanos, @Nullable Throwable failure) {
        latencies.add(latencyNanos);
        if (failure != null) {
            String error = String.valueOf((failure instanceof CompletionException && failure.getCause() != null
                            ? failure.getCause()
                            : failure)
                    .getMessage());
            errors.merge(error.substring(0, Math.min(ERROR_CHARS, error.length())), 1, Integer::sum);
        }
    }

    /** @param cpu the CPU seconds of the members; NaN if one of them has exited */
    synchronized void end(double elapsedSeconds, double cpu) {
        seconds = elapsedSeconds;
        cpuSeconds = cpu;
    }

    synchronized int failures() {
        return errors.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** Returns its row of the table, and its most frequent errors. Call it once, after all calls have ended. */
    synchronized String report() {
        long[] sorted = latencies.build().sorted().toArray();
        StringBuilder text = new StringBuilder(String.format(
                        Locale.ROOT,
                        "%-17s %8d %8d %8.0f %8.1f %8.1f %8.0f %6.2f",
                        name,
                        sorted.length,
                        failures(),
                        (sorted.length - failures()) / seconds,
                        millisAt(sorted, 0.5),
                        millisAt(sorted, 0.99),
                        millisAt(sorted, 1),
                        cpuSeconds / seconds)
                .replace("NaN", "  -"));
        errors.entrySet().stream()
                .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                .limit(3)
                .forEach(error -> text.append("\n  " + error.getValue() + " x " + error.getKey()));
        return text.toString();
    }

    private static double millisAt(long[] sorted, double quantile) {
        return sorted.length == 0 ? Double.NaN : sorted[(int) Math.ceil(quantile * sorted.length) - 1] / 1e6;
    }
}
