package io.ringkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class PhaseTest {
    @Test
    void failedCallsCountInTheLatenciesButNotInTheRate() {
        Phase phase = new Phase();
        for (long millis = 1; millis <= 100; millis++) {
            phase.add(
                    millis * 1_000_000,
                    millis <= 90 ? null : new CompletionException(new TimeoutException("too late")));
        }
        phase.end(10);

        assertThat(Figures.parse(phase.figures().toString()).asMap())
                .isEqualTo(Map.of("p50", 50.0, "p99", 99.0, "max", 100.0, "rate", 9.0, "failed", 10.0));
        assertThat(phase.errors()).contains("too late=10");
    }

    @Test
    void aReplyAfterThePhaseDoesNotCountInItsRate() {
        Phase phase = new Phase();
        phase.add(1, null);
        phase.end(1);
        phase.add(1, null);

        assertThat(phase.figures().asMap()).containsEntry("rate", 1.0);
    }

    @Test
    void aPhaseWithoutCallsHasNoLatencies() {
        assertThat(new Phase().figures().asMap()).isEqualTo(Map.of("failed", 0.0));
    }
}
