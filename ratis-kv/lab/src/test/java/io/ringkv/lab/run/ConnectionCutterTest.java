package io.ringkv.lab.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;

final class ConnectionCutterTest {
    @Test
    void cutsSlowOperationsButNoneTwice() {
        assertThat(ConnectionCutter.isDue(Set.of(), Set.of(1L))).isTrue();
        assertThat(ConnectionCutter.isDue(Set.of(2L), Set.of(1L))).isTrue();
        assertThat(ConnectionCutter.isDue(Set.of(1L, 2L), Set.of(1L))).isFalse();
        assertThat(ConnectionCutter.isDue(Set.of(2L), Set.of(1L, 2L))).isFalse();
    }
}
