package io.ringkv.support.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class TimeLeftTest {
    private static final long MILLI = 1_000_000;

    @Test
    void aSlowStartDoesNotCount() {
        TimeLeft left = new TimeLeft();
        // One byte per millisecond for 2.5 s, and then ten.
        for (long millis = 1, bytes = 1; millis < 20_000; bytes += millis++ < 2_500 ? 1 : 10) {
            left.note(bytes, millis * MILLI);
            assertThat(left.millis(bytes, 1_002_500, millis * MILLI))
                    .isEqualTo(millis < 5_000 ? OptionalLong.empty() : OptionalLong.of(102_500 - millis));
        }
    }

    @Test
    void thereIsNoEstimateWithoutProgressOrATotal() {
        assertThat(new TimeLeft().millis(0, 100, 9_000 * MILLI)).isEmpty();
        assertThat(new TimeLeft().millis(50, 0, 9_000 * MILLI)).isEmpty();
        assertThat(new TimeLeft().millis(50, 100, 9_000 * MILLI)).hasValue(9_000);
    }
}
