package io.ringkv.client.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.IdMessages;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The client's machine is restored from a snapshot, so the shard already knows its next sequence numbers. */
final class RestoredClientTest {
    private static final ServerId LEADER = new ServerId(1);

    private final ScriptedServers servers = new ScriptedServers();

    private static Outcome put() {
        return new Outcome(OperationType.OPERATION_TYPE_PUT, Duration.ofMinutes(1));
    }

    @ParameterizedTest
    @EnumSource(names = {"OK", "ABANDONED"})
    void takesNoResultOfAnotherWriteAndChangesItsIdentity(ErrorCode stored) {
        servers.answers.put(
                LEADER,
                Reply.newBuilder()
                        .setCode(stored.number())
                        .setSession(9)
                        .setDuplicate(stored == ErrorCode.OK)
                        .build());
        Outcome first = put();
        OperationRunner runner = servers.begin(ScriptedServers.record(1, LEADER, 1), first);
        servers.pass(Duration.ofSeconds(1));
        assertThat(first.code).isEqualTo(ErrorCode.SESSION_LOST);

        servers.answers.clear();
        Outcome second = put();
        runner.submit(second);
        servers.pass(Duration.ofSeconds(1));

        assertThat(second.code).isEqualTo(ErrorCode.OK);
        assertThat(servers.requests).extracting(Request::getSession).containsExactly(0L, 0L);
        ClientId before = IdMessages.clientId(servers.requests.get(0).getClientId());
        ClientId after = IdMessages.clientId(servers.requests.get(1).getClientId());
        assertThat(after).isNotEqualTo(before);
        assertThat(after.high()).isEqualTo(before.high());
    }

    @Test
    void takesTheStoredResultOfItsOwnEarlierAttempt() {
        servers.losesAnswers = true;
        servers.answers.put(LEADER, Reply.newBuilder().setDuplicate(true).build());
        Outcome retried = put();
        servers.begin(ScriptedServers.record(1, LEADER, 1), retried);
        servers.pass(Duration.ofMillis(10));

        servers.losesAnswers = false;
        servers.pass(Duration.ofSeconds(10));

        assertThat(retried.code).isEqualTo(ErrorCode.OK);
    }
}
