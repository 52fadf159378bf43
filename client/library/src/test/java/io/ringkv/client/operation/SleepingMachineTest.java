package io.ringkv.client.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * The client's machine is suspended between a write and its reply. Its monotonic clock stops, while the shard's clock
 * keeps running and expires the session that the write opened. A retry would open a new session and be applied twice.
 */
final class SleepingMachineTest {
    private final ScriptedServers servers = new ScriptedServers();

    private Outcome increment() {
        Outcome increment = new Outcome(OperationType.OPERATION_TYPE_INCREMENT, Duration.ofMinutes(1));
        servers.begin(ScriptedServers.record(1, new ServerId(1), 1, 2, 3), increment);
        return increment;
    }

    @Test
    void sendsNoWriteAgainWhoseSessionMayBeOver() {
        servers.losesAnswers = true;
        Outcome increment = increment();
        servers.pass(Duration.ofMillis(10));
        int sentBefore = servers.requests.size();
        assertThat(sentBefore).isPositive();

        servers.timeOfDay = servers.timeOfDay.plusMillis(ScriptedServers.SESSION_IDLE_MILLIS);
        servers.losesAnswers = false;
        servers.pass(Duration.ofSeconds(10));

        assertThat(increment.code).isEqualTo(ErrorCode.SESSION_LOST);
        assertThat(servers.requests).hasSize(sentBefore);
    }

    @Test
    void retriesAfterAShortSuspend() {
        servers.losesAnswers = true;
        Outcome increment = increment();
        servers.pass(Duration.ofMillis(10));

        servers.timeOfDay = servers.timeOfDay.plusMillis(ScriptedServers.SESSION_IDLE_MILLIS / 3);
        servers.losesAnswers = false;
        servers.pass(Duration.ofSeconds(10));

        assertThat(increment.code).isEqualTo(ErrorCode.OK);
    }
}
