package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskTrendTest {
    private final DiskTrend trend = new DiskTrend();

    private void sample(int minutes, long freeAtFirst, long lessPerMinute) {
        for (int minute = 0; minute < minutes; minute++) {
            trend.sample(minute * DiskTrend.SAMPLE_MILLIS, freeAtFirst - minute * lessPerMinute);
        }
    }

    @Test
    void saysNothingBeforeItHasWatchedForLongEnough() {
        sample(DiskTrend.SAMPLES_MIN - 1, 1_000, 10);
        assertThat(trend.fullInSeconds()).isNull();
    }

    @Test
    void tellsWhenADiskThatFillsEvenlyIsFull() {
        sample(11, 1_000, 10);
        // 900 are left, 10 go each minute.
        assertThat(trend.fullInSeconds()).isEqualTo(90 * 60);
    }

    @Test
    void saysNothingOfADiskThatDoesNotFill() {
        sample(60, 1_000, 0);
        assertThat(trend.fullInSeconds()).isNull();
        sample(60, 1_000, -10);
        assertThat(trend.fullInSeconds()).isNull();
    }

    @Test
    void forgetsWhatWasMoreThanAnHourAgo() {
        // It filled fast, and then no more.
        sample(20, 10_000, 100);
        for (int minute = 20; minute < 20 + DiskTrend.SAMPLES_MAX; minute++) {
            trend.sample(minute * DiskTrend.SAMPLE_MILLIS, 8_000);
        }
        assertThat(trend.fullInSeconds()).isNull();
    }

    @Test
    void keepsOnlyOneSampleAMinute() {
        for (int i = 0; i < 1_000; i++) {
            trend.sample(i * 500L, 10_000 - i);
        }
        // Eight minutes and a half.
        assertThat(trend.fullInSeconds()).isNull();
    }
}
