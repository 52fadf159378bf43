package io.ringkv.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class IdleTimerTest {

    @Test
    void countsTheTimeSinceTheLastActivity() {
        IdleTimer silence = new IdleTimer(100, 0);

        assertThat(silence.count(100)).isEqualTo(100);
        assertThat(silence.count(250)).isEqualTo(250);
        silence.reset();
        assertThat(silence.count(300)).isEqualTo(50);
    }

    @Test
    void doesNotCountItsOwnPauseAsIdleTime() {
        IdleTimer silence = new IdleTimer(100, 0);

        assertThat(silence.count(10_000)).isEqualTo(200);
        assertThat(silence.count(10_100)).isEqualTo(300);
    }
}
