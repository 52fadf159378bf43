package io.ringkv.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.error.ErrorCode;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class TallyTest {
    private final Tally tally = new Tally();

    @Test
    void countsAnAnswerInTheWindowInWhichItArrivesAndInNoOther() {
        tally.succeeded(1_000);
        tally.failed(ErrorCode.NO_LEADER);

        Tally.Window first = tally.next();
        tally.succeeded(2_000_000);
        tally.succeeded(3_000_000);
        Tally.Window second = tally.next();
        Tally.Window third = tally.next();

        assertThat(first.latencyNanos().getTotalCount()).isEqualTo(1);
        assertThat(first.failures()).isEqualTo(Map.of(ErrorCode.NO_LEADER, 1L));
        assertThat(second.latencyNanos().getTotalCount()).isEqualTo(2);
        assertThat(second.latencyNanos().getMinValue()).isGreaterThan(1_900_000);
        assertThat(second.failures()).isEmpty();
        assertThat(third.latencyNanos().getTotalCount()).isZero();
    }

    @Test
    void takesALatencyThatIsLongerThanItCanTellApart() {
        tally.succeeded(Long.MAX_VALUE);

        assertThat(tally.next().latencyNanos().getTotalCount()).isEqualTo(1);
    }
}
