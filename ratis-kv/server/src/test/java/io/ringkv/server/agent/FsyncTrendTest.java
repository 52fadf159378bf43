package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.metrics.LatencyHistogram;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FsyncTrendTest {

    private final LatencyHistogram fsyncs = new LatencyHistogram();
    private final FsyncTrend trend = new FsyncTrend();
    private long nowMillis;

    @Test
    void aDiskCountsAsSlowOnlyAfterTwoSlowPeriods() {
        assertThat(period(1_000, 3)).isEqualTo("unknown");
        assertThat(period(1_000, 3)).isEqualTo("3..3");
        assertThat(period(4, 501)).isEqualTo("3..500");
        assertThat(period(4, 501)).isEqualTo("500..500");
        assertThat(period(1_000, 3)).isEqualTo("3..500");
    }

    @Test
    void aSingleStallChangesNothingAndOldTimesExpire() {
        period(10, 3);
        assertThat(period(10, 3)).isEqualTo("3..3");
        assertThat(period(1, 5_000)).isEqualTo("3..3");
        assertThat(period(10, 3)).isEqualTo("3..3");
        nowMillis += 60_000;
        assertThat(period(0, 0)).isEqualTo("unknown");
    }

    private String period(int count, long millis) {
        for (int i = 0; i < count; i++) {
            fsyncs.record(TimeUnit.MILLISECONDS.toNanos(millis));
        }
        nowMillis += 2_000;
        return trend.sample(nowMillis, Arrays.stream(fsyncs.counts()).boxed().toList())
                .map(times -> times.getLowerMillis() + ".." + times.getHigherMillis())
                .orElse("unknown");
    }
}
