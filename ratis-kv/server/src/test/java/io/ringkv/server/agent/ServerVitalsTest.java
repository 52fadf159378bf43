package io.ringkv.server.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.rpc.Vitals;
import io.ringkv.store.disk.DiskSpace;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ServerVitalsTest {
    private long nanos = 5;
    private long wallMillis = 1_000_000;
    private final ServerVitals vitals = new ServerVitals(
            DiskSpace.UNKNOWN,
            new FixedHeap(),
            () -> nanos,
            () -> Instant.ofEpochMilli(wallMillis),
            Vitals::newBuilder);

    private void pass(long millis) {
        nanos += TimeUnit.MILLISECONDS.toNanos(millis);
        wallMillis += millis;
    }

    @Test
    void comparesItsClockWithTheManagersInTheMiddleBetweenQuestionAndAnswer() {
        assertThat(vitals.report().hasClockAheadMillis()).isFalse();
        pass(20);
        vitals.answered(1_000_010 - 3_000);
        assertThat(vitals.report().getClockAheadMillis()).isEqualTo(3_000);
    }

    @Test
    void doesNotBelieveAnAnswerThatTookLong() {
        vitals.report();
        pass(1_001);
        vitals.answered(1);
        assertThat(vitals.report().hasClockAheadMillis()).isFalse();
    }

    @Test
    void saysNothingWhenAnOlderManagerDoesNotTellTheTime() {
        vitals.report();
        vitals.answered(0);
        assertThat(vitals.report().hasClockAheadMillis()).isFalse();
    }

    @Test
    void tellsOfItsMemory() {
        assertThat(vitals.report().getHeapMaxBytes()).isEqualTo(100);
        assertThat(vitals.report().getHeapLiveBytes()).isEqualTo(40);
    }
}
