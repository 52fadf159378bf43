package io.ringkv.client.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.rpc.OperationType;
import org.junit.jupiter.api.Test;

final class OperationMetricsTest {
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    /** The metrics must include a client that an application creates to replace an earlier one. */
    @Test
    void allClientsOfARegistryCount() {
        OperationMetrics first = new OperationMetrics(registry, () -> 3);
        first.finished(OperationType.OPERATION_TYPE_GET, ErrorCode.OK, 1_000);
        first.close();
        OperationMetrics second = new OperationMetrics(registry, () -> 4);
        OperationMetrics third = new OperationMetrics(registry, () -> 5);
        second.finished(OperationType.OPERATION_TYPE_GET, ErrorCode.OK, 1_000);
        third.finished(OperationType.OPERATION_TYPE_GET, ErrorCode.OK, 1_000);

        assertThat(registry.get("ringkv_client_request_duration_seconds")
                        .functionTimer()
                        .count())
                .isEqualTo(3);
        assertThat(registry.get("ringkv_client_open_requests").gauge().value()).isEqualTo(9);
    }

    @Test
    void retriesAreCountedByTheirCause() {
        new OperationMetrics(registry, () -> 0).retried(ErrorCode.OVERLOADED);

        assertThat(registry.get("ringkv_client_retries_total")
                        .tag("cause", "overloaded")
                        .counter()
                        .count())
                .isOne();
    }
}
