package io.ringkv.raft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PeerLoopLagTest {
    private static final long TIMEOUT = 1_000;
    private static final long TICK = 100;

    private final PeerLoopLag lag = new PeerLoopLag(TIMEOUT, TICK);
    private long now = -5_000;

    private long lagAfter(int ticks, long delay) {
        long last = 0;
        for (int i = 0; i < ticks; i++) {
            now += TICK + delay;
            last = lag.tick(now);
        }
        return last;
    }

    @Test
    void aLoopThatKeepsUpHasNoLag() {
        assertThat(lagAfter(1, 0)).isZero();
        assertThat(lagAfter(50, 0)).isZero();
    }

    @Test
    void theFirstLateTicksCountAtOnce() {
        assertThat(lagAfter(3, 150)).isEqualTo(300);
    }

    /** From a quarter of the timeout on, a lag lengthens the election timeout. */
    @Test
    void aPauseOfTheProcessCountsForOneTimeout() {
        lagAfter(20, 0);

        assertThat(lagAfter(1, 60_000)).isEqualTo(60_000);
        assertThat(lagAfter(9, 0)).isEqualTo(60_000);
        assertThat(lagAfter(1, 0)).isLessThan(TIMEOUT / 4);
    }

    @Test
    void anOverloadOutlastsAQuietSecondAndThenFades() {
        assertThat(lagAfter(100, 700)).isEqualTo(7_000);

        assertThat(lagAfter(20, 0)).isGreaterThan(TIMEOUT / 2);
        assertThat(lagAfter(60, 0)).isLessThan(TIMEOUT / 4);
    }
}
