package io.ringkv.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class FeatureTest {
    @Test
    void featuresAreOrderedByKnownLevels() {
        assertThat(Arrays.stream(Feature.values()).map(Feature::level).toList())
                .isSorted()
                .allMatch(FeatureLevel::isKnown);
    }

    @Test
    void isActiveFromItsLevelOn() {
        assertThat(Feature.RANGES.isActive(4)).isFalse();
        assertThat(Feature.RANGES.isActive(5)).isTrue();
        assertThat(Feature.RANGES.isActive(6)).isTrue();
    }

    @Test
    void aRefusalNamesBothLevelsAndTheUpgrade() {
        assertThat(Feature.RANGES.refusal(4, "A snapshot").toException())
                .hasMessage("OPERATION_UNSUPPORTED: A snapshot needs feature level 5, and the cluster is at level 4."
                        + " Run ringkv cluster upgrade.");
    }
}
