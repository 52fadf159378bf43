package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class PressureControllerTest {
    private final PressureController controller = new PressureController();

    /** The share in percent after each window with this lag. An exclamation mark means high pressure. */
    private String transcript(int... lagMicros) {
        return Arrays.stream(lagMicros)
                .mapToObj(micros -> {
                    controller.observe(micros * 1_000L);
                    return Math.round(controller.share() * 100 - 0.01) + (controller.isHigh() ? "!" : "");
                })
                .collect(Collectors.joining(" "));
    }

    @Test
    void withCoresToSpareAJobReachesFullSpeedWithinASecond() {
        assertThat(transcript(90, 90, 90, 90, 90, 90, 90, 90, 90, 90, 90))
                .isEqualTo("32 40 47 55 62 70 77 85 92 100 100");
    }

    @Test
    void lagHalvesTheShareDownToTheFloor() {
        transcript(new int[10]);
        assertThat(transcript(1_000, 1_001, 40_000, 40_000, 200, 200, 3_000)).isEqualTo("100 50! 25! 25! 32 40 25!");
    }
}
