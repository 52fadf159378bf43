package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class OverloadTest {
    private static final AsyncCallers.Result PEAK = result(100, Map.of());

    @ParameterizedTest
    @EnumSource(names = {"OVERLOADED", "SHARD_QUEUE_FULL", "DEADLINE_EXCEEDED_NOT_APPLIED", "ABANDONED"})
    void acceptsARefusalOnlyDuringTheOverload(ErrorCode refusal) {
        AsyncCallers.Result refused = result(100, Map.of(refusal, 3L));

        assertThat(new Overload(PEAK, refused, PEAK, 0).problems()).isEmpty();
        assertThat(new Overload(PEAK, PEAK, refused, 0).problems())
                .containsExactly("operations failed after the overload: {" + refusal + "=3}");
    }

    @Test
    void reportsWritesOfUnknownOutcome() {
        AsyncCallers.Result during = result(100, Map.of(ErrorCode.OUTCOME_UNKNOWN, 3L));

        assertThat(new Overload(PEAK, during, PEAK, 0).problems())
                .containsExactly("3 operations failed with OUTCOME_UNKNOWN under overload");
    }

    @Test
    void reportsExitedServersAndThroughputBelowFourFifthsOfThePeak() {
        assertThat(new Overload(PEAK, result(79, Map.of()), result(80, Map.of()), 2).problems())
                .containsExactly(
                        "2 server processes exited",
                        "throughput under overload is 79 % of the peak (expected: 80 % or more)");
    }

    private static AsyncCallers.Result result(long operationsPerSecond, Map<ErrorCode, Long> failures) {
        Histogram latencyNanos = new Histogram(2);
        latencyNanos.recordValueWithCount(1, operationsPerSecond);
        return new AsyncCallers.Result(1, 1, latencyNanos, failures);
    }
}
