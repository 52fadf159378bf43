package io.ringkv.raft.replication;

import static java.util.concurrent.TimeUnit.MICROSECONDS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import org.junit.jupiter.api.Test;

class AckTimeTest {
    private final AckTime time = new AckTime();
    private long now;

    @Test
    void theFirstAcknowledgementOfAQuietShardReplacesTheInitialGuess() {
        acknowledge(1, MILLISECONDS.toNanos(1));

        assertThat(time.lateAfterNanos()).isEqualTo(MILLISECONDS.toNanos(3));
    }

    @Test
    void aFastFollowerIsLateAfterTheMinimum() {
        acknowledge(100, MICROSECONDS.toNanos(300));

        assertThat(time.lateAfterNanos()).isEqualTo(MILLISECONDS.toNanos(2));
    }

    @Test
    void aDistantFollowerIsNotLateAtItsUsualSpeed() {
        acknowledge(100, MICROSECONDS.toNanos(300));
        acknowledge(100, MILLISECONDS.toNanos(60));

        assertThat(time.lateAfterNanos()).isCloseTo(MILLISECONDS.toNanos(180), withinPercentage(5));
    }

    @Test
    void oneLongPauseDoesNotHideTheNext() {
        acknowledge(200, MILLISECONDS.toNanos(1));
        for (int request = 0; request < 100; request++) {
            time.acknowledged(now + MILLISECONDS.toNanos(10L * request), now + SECONDS.toNanos(1));
        }

        assertThat(time.lateAfterNanos()).isBetween(MILLISECONDS.toNanos(3), MILLISECONDS.toNanos(4));
    }

    private void acknowledge(int entries, long nanos) {
        for (int i = 0; i < entries; i++) {
            time.acknowledged(now, now + nanos);
            now += nanos;
        }
    }
}
