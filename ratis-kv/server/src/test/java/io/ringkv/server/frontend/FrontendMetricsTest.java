package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.error.ErrorFamily;
import io.ringkv.rpc.OperationType;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

final class FrontendMetricsTest {
    private final FrontendMetrics metrics = new FrontendMetrics(new SimpleMeterRegistry());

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
