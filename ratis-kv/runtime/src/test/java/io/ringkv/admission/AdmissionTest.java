package io.ringkv.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.metrics.ProcessMetrics;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class AdmissionTest {
    @Test
    void theMetricsNameOnlyTheKeyspacesThatHaveWaitedLast() {
        Admission admission = new Admission(true, Duration.ofSeconds(1), () -> 0);
        for (int keyspace = 0; keyspace < 10_000; keyspace++) {
            admission.waited("k" + keyspace, WaitReason.RATE, 1);
            admission.waited("noisy", WaitReason.SHARD, 1_000_000);
        }

        assertThat(ProcessMetrics.format(admission::sample).lines())
                .filteredOn(line -> line.startsWith("ringkv_admission_wait_seconds_total"))
                .hasSize(Admission.SERIES_MAX)
                .contains("ringkv_admission_wait_seconds_total{keyspace=\"noisy\",reason=\"shard\"} 10.0");
    }
}
