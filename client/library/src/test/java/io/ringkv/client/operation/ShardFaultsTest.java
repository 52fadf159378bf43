package io.ringkv.client.operation;

import static io.ringkv.client.operation.ScriptedServers.record;
import static io.ringkv.client.operation.ScriptedServers.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.rpc.Failure;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A request that fails because replicas are unusable gets their code, unless it is a write in doubt. */
final class ShardFaultsTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ScriptedServers servers = new ScriptedServers();

    private void fault(long server, ErrorCode code, ErrorCode cause) {
        Failure fault = Failure.newBuilder()
                .setCode(cause.number())
                .setMessage("reason " + server)
                .build();
        servers.answers.put(new ServerId(server), refusal(code).setFault(fault).build());
    }

    private Outcome begin(OperationType type) {
        Outcome outcome = new Outcome(type, TIMEOUT);
        servers.begin(record(1, new ServerId(1), 1, 2, 3), outcome);
        return outcome;
    }

    private Outcome run(OperationType type) {
        Outcome outcome = begin(type);
        servers.pass(TIMEOUT.multipliedBy(2));
        return outcome;
    }

    @ParameterizedTest
    @EnumSource(
            value = OperationType.class,
            names = {"OPERATION_TYPE_GET", "OPERATION_TYPE_PUT"})
    void reportsTheFaultOfAMajority(OperationType type) {
        fault(1, ErrorCode.UNKNOWN_SHARD, ErrorCode.QUORUM_LOST);
        fault(2, ErrorCode.REPLICA_FAILED, ErrorCode.DISK_FULL);
        servers.answer(3, ErrorCode.NOT_LEADER);

        Outcome outcome = run(type);

        assertThat(outcome.code).isEqualTo(ErrorCode.DISK_FULL);
        assertThat(outcome.message).contains("Shard 1 cannot serve", "reason 1", "reason 2");
    }

    @Test
    void reportsALostQuorumIfNoReplicaIsLeftToSaySo() {
        for (long server = 1; server <= 3; server++) {
            fault(server, ErrorCode.UNKNOWN_SHARD, ErrorCode.QUORUM_LOST);
        }

        assertThat(run(OperationType.OPERATION_TYPE_GET).code).isEqualTo(ErrorCode.QUORUM_LOST);
    }

    @Test
    void onlyMentionsTheFaultOfAMinority() {
        fault(1, ErrorCode.NOT_LEADER, ErrorCode.DISK_FULL);
        servers.answer(2, ErrorCode.NOT_LEADER);
        servers.answer(3, ErrorCode.NOT_LEADER);

        Outcome read = run(OperationType.OPERATION_TYPE_GET);

        assertThat(read.code).isEqualTo(ErrorCode.NO_LEADER);
        assertThat(read.message).contains("reason 1");
    }

    @Test
    void keepsAWriteInDoubt() {
        servers.losesAnswers = true;
        Outcome write = begin(OperationType.OPERATION_TYPE_PUT);
        servers.pass(Duration.ofMillis(10));
        servers.losesAnswers = false;
        for (long server = 1; server <= 3; server++) {
            fault(server, ErrorCode.REPLICA_FAILED, ErrorCode.DATA_DIRECTORY_UNREADABLE);
        }

        servers.pass(TIMEOUT);

        assertThat(write.code).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
        assertThat(write.message).contains("reason 1", "reason 2", "reason 3");
    }

    /** Guards against: the former leader is asked after every backoff, and its successor never. */
    @ParameterizedTest
    @EnumSource(
            names = {
                "REPLICA_FAILED",
                "UNKNOWN_SHARD",
                "STARTING",
                "QUORUM_LOST",
                "UNAVAILABLE",
                "SHUTTING_DOWN",
                "NO_LEADER",
                "INTERNAL"
            })
    void succeedsIfAnotherReplicaIsElectedInTime(ErrorCode ofFormerLeader) {
        servers.answer(1, ofFormerLeader);
        fault(2, ErrorCode.REPLICA_FAILED, ErrorCode.DISK_FULL);
        servers.answer(3, ErrorCode.NOT_LEADER);
        Outcome read = begin(OperationType.OPERATION_TYPE_GET);
        servers.pass(Duration.ofSeconds(2));

        servers.answers.remove(new ServerId(2));
        servers.pass(TIMEOUT);

        assertThat(read.code).isEqualTo(ErrorCode.OK);
    }

    @Test
    void forgetsAFaultThatWasRepaired() {
        for (long server = 1; server <= 3; server++) {
            fault(server, ErrorCode.REPLICA_FAILED, ErrorCode.DISK_FULL);
        }
        Outcome read = begin(OperationType.OPERATION_TYPE_GET);
        servers.pass(Duration.ofSeconds(2));
        for (long server = 1; server <= 3; server++) {
            servers.answer(server, ErrorCode.STARTING);
        }

        servers.pass(TIMEOUT);

        assertThat(read.code).isEqualTo(ErrorCode.STARTING);
    }
}
