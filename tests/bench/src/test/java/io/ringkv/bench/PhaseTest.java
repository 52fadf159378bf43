package io.ringkv.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class PhaseTest {
    @Test
    void failedCallsCountInTheLatenciesButNotInTheRate() {
        Phase phase = new Phase("steady");
        for (long millis = 1; millis <= 100; millis++) {
            phase.add(
                    millis * 1_000_000,
                    millis <= 90 ? null : new CompletionException(new TimeoutException("too late")));
        }
        phase.end(10, 5);

        assertThat(phase.report()).isEqualToNormalizingWhitespace("steady 100 10 9 50.0 99.0 100 0.50 10 x too late");
    }
}
