package io.ringkv.cli.bench;

import io.ringkv.common.error.ErrorCode;
import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Counts replies in consecutive time windows. A reply belongs to the window in which it arrives, so none is lost
 * between windows, and a stall shows in the window in which it ends.
 *
 * <p>Threading: {@link #succeeded} and {@link #failed} from any thread; {@link #next} from one.
 */
final class Tally {
    private static final long HIGHEST_NANOS = TimeUnit.MINUTES.toNanos(10);
    private static final int DIGITS = 3;

    private final Recorder latencyNanos = new Recorder(HIGHEST_NANOS, DIGITS);
    private final ConcurrentMap<ErrorCode, LongAdder> failures = new ConcurrentHashMap<>();

    /**
     * What arrived in one window.
     *
     * @param latencyNanos of the operations that succeeded
     * @param failures how often each error came, in the order of their numbers
     */
    record Window(Histogram latencyNanos, Map<ErrorCode, Long> failures) {
        long failureCount() {
            return failures.values().stream().mapToLong(Long::longValue).sum();
        }
    }

    void succeeded(long nanos) {
        latencyNanos.recordValue(Math.min(HIGHEST_NANOS, nanos));
    }

    void failed(ErrorCode code) {
        failures.computeIfAbsent(code, none -> new LongAdder()).increment();
    }

    /** Ends the present window, which began with the last call, and begins the next. */
    Window next() {
        Map<ErrorCode, Long> counts = new TreeMap<>();
        failures.forEach((code, count) -> {
            long since = count.sumThenReset();
            if (since > 0) {
                counts.put(code, since);
            }
        });
        return new Window(latencyNanos.getIntervalHistogram(), Collections.unmodifiableMap(counts));
    }
}
