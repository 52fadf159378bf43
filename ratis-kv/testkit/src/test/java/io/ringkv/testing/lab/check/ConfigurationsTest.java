package io.ringkv.testing.lab.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.testing.lab.check.Configurations.Configuration;
import org.junit.jupiter.api.Test;

/** What a fast search keeps. */
final class ConfigurationsTest {
    private final Configurations ways = new Configurations();

    @Test
    void keepsOneWayOfEachStateBeforeASecondOfAny() {
        ways.add(new Configuration(1, 0, Consumed.NONE.plus(1, 1)));
        ways.add(new Configuration(1, 0, Consumed.NONE.plus(2, 1)));
        ways.add(new Configuration(1, 0, Consumed.NONE.plus(3, 1)));
        ways.add(new Configuration(2, 0, Consumed.NONE.plus(1, 9)));

        assertThat(ways.best(2).states()).containsExactlyInAnyOrder(1L, 2L);
        assertThat(ways.best(3).size()).isEqualTo(3);
        assertThat(ways.best(9).size()).isEqualTo(4);
    }
}
