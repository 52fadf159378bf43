package io.ringkv.bench;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The outcomes of the calls that were due in one phase of an {@link OpenLoop}. Thread-safe. */
final class Phase {
    private static final int ERROR_CHARS = 60;

    private final LongStream.Builder latencies = LongStream.builder();
    private final Map<String, Integer> errors = new TreeMap<>();
    private double seconds;

    /** One failure a second is logged with its time, by which to find its cause in the servers' logs. */
    private long loggedSecond;

    /** Replies that come after the phase would flatter the store with the longest queue. */
    private long succeededInTime;

    /** Failed calls count in the latencies too. */
    synchronized void add(long latencyNanos, @Nullable Throwable failure) {
        latencies.add(latencyNanos);
        if (failure != null) {
            String error = String.valueOf((failure instanceof CompletionException && failure.getCause() != null
                            ? failure.getCause()
                            : failure)
                    .getMessage());
            errors.merge(error.substring(0, Math.min(ERROR_CHARS, error.length())), 1, Integer::sum);
            Instant now = Instant.now();
            if (now.getEpochSecond() != loggedSecond) {
                loggedSecond = now.getEpochSecond();
                System.err.println(now + " " + error);
            }
        } else if (seconds == 0) {
            succeededInTime++;
        }
    }

    synchronized void end(double elapsedSeconds) {
        seconds = elapsedSeconds;
    }

    /** How often each error came. */
    synchronized String errors() {
        return errors.toString();
    }

    /** Call it once, after all calls have ended. */
    synchronized Figures figures() {
        long[] sorted = latencies.build().sorted().toArray();
        int failures = errors.values().stream().mapToInt(Integer::intValue).sum();
        return Figures.ofLatencies(sorted)
                .with("rate", succeededInTime / seconds)
                .with(Figures.FAILED, failures);
    }
}
