package io.ringkv.manager.control.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.Traffic;
import org.junit.jupiter.api.Test;

final class TrafficSamplesTest {
    private static Traffic at(long millis) {
        return Traffic.newBuilder().setUptimeMillis(millis).build();
    }

    @Test
    void keepsFiveMinutesOfTheCurrentRun() {
        TrafficSamples samples = new TrafficSamples();
        for (long millis = 0; millis <= 600_500; millis += 500) {
            samples.add(at(millis));
        }
        assertThat(samples.all())
                .hasSize(101)
                .startsWith(at(300_500), at(303_500))
                .endsWith(at(600_500));

        samples.add(at(700));
        assertThat(samples.all()).containsExactly(at(700));
    }
}
