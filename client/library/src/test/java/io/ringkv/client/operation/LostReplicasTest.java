package io.ringkv.client.operation;

import static io.ringkv.client.operation.ScriptedServers.record;
import static io.ringkv.client.operation.ScriptedServers.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** All servers respond, but two of a shard's three replicas are gone: requests fail immediately with QUORUM_LOST. */
final class LostReplicasTest {
    private final ScriptedServers servers = new ScriptedServers();

    /**
     * A read that has just begun and needs the leader, of a shard whose replicas are said to be on the servers 1, 2 and
     * 3.
     */
    private Outcome begin(@Nullable ServerId believedLeader) {
        Outcome read = new Outcome(OperationType.OPERATION_TYPE_GET, Duration.ofMinutes(5));
        servers.begin(record(1, believedLeader, 1, 2, 3), read);
        return read;
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3})
    void saysAtOnceThatTheMajorityIsLost(long survivor) {
        LongStream.of(1, 2, 3).forEach(server -> servers.answer(server, ErrorCode.UNKNOWN_SHARD));
        servers.answer(survivor, ErrorCode.QUORUM_LOST);

        Outcome read = begin(null);
        servers.pass(Duration.ofMillis(10));

        assertThat(read.code).isEqualTo(ErrorCode.QUORUM_LOST);
        assertThat(servers.requests).hasSize(3);
    }

    /** The client must not keep retrying the former leader just because no other leader is known. */
    @Test
    void asksTheSurvivorAlthoughTheRequestBeganDuringAnElection() {
        servers.answer(1, ErrorCode.UNKNOWN_SHARD);
        servers.answer(2, ErrorCode.UNKNOWN_SHARD);
        servers.answer(3, ErrorCode.NOT_LEADER);

        Outcome read = begin(new ServerId(1));
        servers.pass(Duration.ofSeconds(10));
        assertThat(read.code).isNull();
        servers.answer(3, ErrorCode.QUORUM_LOST);
        servers.pass(Duration.ofSeconds(3));

        assertThat(read.code).isEqualTo(ErrorCode.QUORUM_LOST);
    }

    /** After a loss of power one replica may be open long before the others. */
    @ParameterizedTest
    @EnumSource(
            value = ErrorCode.class,
            names = {"STARTING", "UNAVAILABLE"})
    void waitsForReplicasThatAreBeingOpened(ErrorCode opening) {
        servers.answer(1, opening);
        servers.answer(2, ErrorCode.UNKNOWN_SHARD);
        servers.answer(3, ErrorCode.QUORUM_LOST);

        Outcome read = begin(null);
        servers.pass(Duration.ofMinutes(1));
        assertThat(read.code).isNull();
        servers.answers.remove(new ServerId(1));
        servers.pass(Duration.ofSeconds(3));

        assertThat(read.code).isEqualTo(ErrorCode.OK);
    }

    @Test
    void waitsForAVoterWhoseConnectionHasJustBroken() {
        servers.reconnecting.add(new ServerId(1));
        servers.answer(2, ErrorCode.UNKNOWN_SHARD);
        servers.answer(3, ErrorCode.QUORUM_LOST);

        Outcome read = begin(null);
        servers.pass(Duration.ofMillis(100));
        assertThat(read.code).isNull();
        servers.reconnecting.clear();
        servers.pass(Duration.ofSeconds(3));

        assertThat(read.code).isEqualTo(ErrorCode.OK);
    }

    /** The servers that the shard has left report no leader either. */
    @Test
    void followsAShardThatHasMoved() {
        servers.answer(1, ErrorCode.QUORUM_LOST);
        servers.answer(2, ErrorCode.UNKNOWN_SHARD);
        Reply moved = refusal(ErrorCode.UNKNOWN_SHARD)
                .setNewerRecord(ShardMapMessages.toMessage(record(2, null, 4, 5, 6)))
                .build();
        servers.answers.put(new ServerId(3), moved);

        Outcome read = begin(null);
        servers.pass(Duration.ofMillis(10));

        assertThat(read.code).isEqualTo(ErrorCode.OK);
    }
}
