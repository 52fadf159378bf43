package io.ringkv.auth.rules;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class SharedLimitTest {
    private final SharedLimit limit = new SharedLimit(512);

    private int takeAll(@Nullable Integer user) {
        int taken = 0;
        while (limit.add(user, 1)) {
            taken++;
        }
        return taken;
    }

    @Test
    void eachUserLeavesRoomForTheNext() {
        assertThat(takeAll(1)).isEqualTo(384);
        assertThat(takeAll(2)).isEqualTo(96);
        assertThat(takeAll(null)).isEqualTo(32);

        limit.add(1, -384);
        assertThat(takeAll(1)).isEqualTo(288);
    }
}
