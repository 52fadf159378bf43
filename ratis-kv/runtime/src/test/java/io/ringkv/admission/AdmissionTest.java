package io.ringkv.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.metrics.ProcessMetrics;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class AdmissionTest {
    @Test
    void theMetricsNameOnlyTheKeyspacesThatHaveWaitedLast() {
        Admission admission = new Admission(true, Duration.ofSeconds(1), () -> 0, CpuPressure.NONE);
        for (int keyspace = 0; keyspace < 10_000; keyspace++) {
            admission.waited("k" + keyspace, WaitReason.RATE, 1);
            admission.waited("noisy", WaitReason.SHARD, 1_000_000);
        }

        assertThat(ProcessMetrics.format(admission::sample).lines())
                .filteredOn(line -> line.startsWith("ringkv_admission_wait_seconds_total"))
                .hasSize(Admission.SERIES_MAX)
                .contains("ringkv_admission_wait_seconds_total{keyspace=\"noisy\",reason=\"shard\"} 10.0");
    }

    @Test
    void aKeyspaceThatNoLongerWaitsLeavesNoSeries() {
        AtomicLong nanos = new AtomicLong();
        Admission admission = new Admission(true, Duration.ofSeconds(1), nanos::get, CpuPressure.NONE);
        admission.waited("deleted", WaitReason.RATE, 1);
        nanos.set(1);
        admission.refused("noisy", WaitReason.RATE);

        nanos.addAndGet(Admission.SERIES_KEPT_FOR.toNanos());

        assertThat(ProcessMetrics.format(admission::sample)).contains("noisy").doesNotContain("deleted");
    }

    @Test
    void aKeyspaceCountsAsSlowedWithItsLatestReasonUntilItHasNotWaitedForAWhile() {
        AtomicLong nanos = new AtomicLong();
        Admission admission = new Admission(true, Duration.ofSeconds(1), nanos::get, CpuPressure.NONE);
        admission.waited("noisy", WaitReason.SHARE, 1);
        admission.waited("limited", WaitReason.RATE, 1);
        admission.waited("bursty", WaitReason.REQUESTS, 1);
        nanos.set(1);
        admission.refused("noisy", WaitReason.SHARD);

        assertThat(admission.slowed()).isEqualTo(Map.of("noisy", "shard", "limited", "rate"));
        nanos.set(Admission.SLOWED_FOR.toNanos());
        assertThat(admission.slowed()).containsOnlyKeys("noisy");
    }

    @Test
    void onlyTheKeyspacesThatWereSlowedLastAreReported() {
        AtomicLong nanos = new AtomicLong();
        Admission admission = new Admission(true, Duration.ofSeconds(1), nanos::incrementAndGet, CpuPressure.NONE);
        for (int keyspace = 0; keyspace < 100; keyspace++) {
            admission.waited("k" + keyspace, WaitReason.RATE, 1);
        }

        assertThat(admission.slowed()).hasSize(Admission.SLOWED_MAX).containsKeys("k90", "k99");
    }
}
