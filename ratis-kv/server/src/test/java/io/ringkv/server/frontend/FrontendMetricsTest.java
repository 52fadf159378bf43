package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Traffic;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class FrontendMetricsTest {
    private final FrontendMetrics metrics = new FrontendMetrics(new SimpleMeterRegistry(), Duration.ofMinutes(1));

    @Test
    void trafficSeparatesReadsWritesAndFailuresAndLeavesOutRedirects() {
        metrics.answered(OperationType.OPERATION_TYPE_GET, ErrorFamily.NOT_FOUND, 1);
        metrics.answered(OperationType.OPERATION_TYPE_SCAN, ErrorFamily.OK, 1);
        metrics.answered(OperationType.OPERATION_TYPE_PUT, ErrorFamily.OK, 200_000);
        metrics.answered(OperationType.OPERATION_TYPE_IDEMPOTENT, ErrorFamily.OK, 200_000);
        metrics.answered(OperationType.OPERATION_TYPE_PUT, ErrorFamily.NOT_LEADER, 1);
        metrics.answered(OperationType.OPERATION_TYPE_PUT, ErrorFamily.OVERLOADED, 1);
        metrics.answered(OperationType.OPERATION_TYPE_CLOSE, ErrorFamily.OK, 1);

        Traffic traffic = metrics.traffic().build();

        assertThat(traffic.getReadsList()).hasSize(17).startsWith(2L, 0L);
        assertThat(traffic.getWritesList()).startsWith(0L, 2L, 0L);
        assertThat(traffic.getFailed()).isEqualTo(1);
    }

    @Test
    void recordingARequestAllocatesNothing() {
        int requests = 200_000;
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        metrics.answered(OperationType.OPERATION_TYPE_GET, ErrorFamily.OK, 0);

        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < requests; i++) {
            metrics.answered(OperationType.OPERATION_TYPE_GET, ErrorFamily.OK, i * 1_000L);
        }

        // The smallest object has 16 bytes; the JVM itself may allocate a little while it links methods.
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(requests);
    }
}
