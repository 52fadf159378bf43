package io.ringkv.common.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackoffTest {

    @ParameterizedTest
    @CsvSource({"-1, 100", "0, 100", "3, 800", "4, 1000", "56, 1000", "57, 1000", "64, 1000", "2147483647, 1000"})
    void doublesUpToTheMaximumWithoutOverflow(int doublings, long expected) {
        assertThat(Backoff.delay(100, 1000, doublings)).isEqualTo(expected);
    }

    @Test
    void startsAgainAfterASuccess() {
        Backoff backoff = new Backoff(10, 30);
        assertThat(List.of(backoff.failed(), backoff.failed(), backoff.failed()))
                .containsExactly(10L, 20L, 30L);
        backoff.succeeded();
        assertThat(backoff.failed()).isEqualTo(10);
    }
}
