package io.ringkv.client.operation;

import static io.ringkv.client.operation.ScriptedServers.record;
import static io.ringkv.client.operation.ScriptedServers.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What a client does while it goes from one replica to the next. */
final class LeaderSearchTest {
    private static final ShardRecord SHARD = record(1, new ServerId(1), 1, 2, 3);
    private final ScriptedServers servers = new ScriptedServers();

    private static Outcome put(int timeoutMillis) {
        return new Outcome(OperationType.OPERATION_TYPE_PUT, Duration.ofMillis(timeoutMillis));
    }

    @Test
    void allWritesFollowTheFirstThatFindsTheNewLeader() {
        Outcome[] writes = Stream.generate(() -> put(5_000)).limit(100).toArray(Outcome[]::new);
        servers.script = request -> refusal(ErrorCode.NOT_LEADER).build();
        servers.begin(SHARD, writes);
        servers.pass(Duration.ofSeconds(1));

        servers.script = request -> null;
        while (Stream.of(writes).allMatch(write -> write.code == null)) {
            servers.pass(Duration.ofMillis(1));
        }
        servers.pass(Duration.ofMillis(2));

        assertThat(writes).allMatch(write -> write.code == ErrorCode.OK);
    }

    @Test
    void theErrorHasTheReasonOfTheLeaderWhicheverReplicaWasAskedLast() {
        Outcome[] writes =
                IntStream.range(1_000, 1_200).mapToObj(LeaderSearchTest::put).toArray(Outcome[]::new);
        servers.answers.put(
                new ServerId(1),
                refusal(ErrorCode.UNAVAILABLE).setMessage("The clocks disagree").build());
        servers.answer(2, ErrorCode.NOT_LEADER);
        servers.answer(3, ErrorCode.CONNECTION_LOST);
        servers.begin(SHARD, writes);
        servers.pass(Duration.ofSeconds(2));

        assertThat(writes).allSatisfy(write -> assertThat(write.message).contains("The clocks disagree"));
    }
}
