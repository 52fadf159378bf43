package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.metrics.PauseTime;
import io.ringkv.metrics.ProcessMetrics;
import io.ringkv.store.engine.EntryTimes;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class RequestStagesTest {
    private static final long MS = 1_000_000;

    private final AtomicLong pausedMillis = new AtomicLong(700);
    private final RequestStages stages = new RequestStages(Duration.ofMillis(100), new PauseTime(pausedMillis::get));

    @Test
    void theStagesOfAWriteAddUpAndAPauseOverlapsThem() {
        RequestStages.Times times = stages.arrived(0);
        times.proposed(10 * MS);
        times.applied(new EntryTimes(90 * MS, 95 * MS, 125 * MS));
        pausedMillis.addAndGet(28);

        assertThat(stages.record(times, 127 * MS))
                .isEqualTo("total=127.0ms queue=10.0ms fsync=80.0ms replication=5.0ms apply=30.0ms reply=2.0ms"
                        + " pause=28.0ms skipped=0");
        assertThat(ProcessMetrics.format(stages::sample))
                .contains("ringkv_request_stage_duration_seconds_sum{stage=\"fsync\"} 0.08")
                .contains("ringkv_request_stage_duration_seconds_count{stage=\"read\"} 0");
    }

    @Test
    void aWriteThatIsNeverCommittedWasWaitingForReplication() {
        RequestStages.Times times = stages.arrived(0);
        times.proposed(MS);

        assertThat(stages.record(times, 500 * MS)).isEqualTo("total=500.0ms queue=1.0ms replication=499.0ms skipped=0");
    }

    @Test
    void aReadThatIsExecutedAgainWasQueuedUntilThen() {
        RequestStages.Times times = stages.arrived(0);
        times.confirmed(20 * MS);
        times.reading(21 * MS);
        times.confirmed(150 * MS);
        times.reading(150 * MS);

        assertThat(stages.record(times, 153 * MS))
                .isEqualTo("total=153.0ms barrier=20.0ms queue=130.0ms read=3.0ms skipped=0");
    }

    @Test
    void aReadOfASlowedKeyspaceWaitedForAdmissionAndNotForTheBarrier() {
        RequestStages.Times times = stages.arrived(0);
        times.slowed(200 * MS);
        times.confirmed(202 * MS);
        times.reading(202 * MS);

        assertThat(stages.record(times, 203 * MS))
                .isEqualTo("total=203.0ms admission=200.0ms barrier=2.0ms queue=0.0ms read=1.0ms skipped=0");
    }

    @Test
    void logsOneSlowRequestASecondAndThoseThatAreTwiceAsSlow() {
        assertThat(stages.record(stages.arrived(0), 99 * MS)).isNull();
        assertThat(stages.record(stages.arrived(0), 100 * MS)).endsWith("skipped=0");
        assertThat(stages.record(stages.arrived(0), 199 * MS)).isNull();
        assertThat(stages.record(stages.arrived(0), 200 * MS)).endsWith("skipped=1");
        assertThat(stages.record(stages.arrived(1_000 * MS), 1_199 * MS)).isNull();
        assertThat(stages.record(stages.arrived(1_000 * MS), 1_200 * MS)).endsWith("skipped=1");
        assertThat(ProcessMetrics.format(stages::sample)).contains("ringkv_slow_requests_total 5");
    }
}
