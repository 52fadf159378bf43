package io.ringkv.client.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.limit.Limits;
import io.ringkv.rpc.OperationType;
import java.time.Duration;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Ten times as many writes at once as a session may have unanswered, each with five seconds. */
final class TooManyWritesTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final ScriptedServers servers = new ScriptedServers();
    private final Outcome[] writes = Stream.generate(() -> new Outcome(OperationType.OPERATION_TYPE_PUT, TIMEOUT))
            .limit(10L * Limits.SESSION_WINDOW)
            .toArray(Outcome[]::new);

    /**
     * Otherwise each write would be sent just before its deadline: the shard does the work, but the outcome is unknown.
     */
    @Test
    void whatCannotBeAnsweredInTimeIsNeverSent() {
        servers.answerTime = Duration.ofMillis(700);

        begin();
        servers.pass(TIMEOUT.multipliedBy(2));

        assertThat(Stream.of(writes).map(write -> write.code).distinct())
                .containsExactly(ErrorCode.OK, ErrorCode.OVERLOADED);
        assertThat(writes).filteredOn(write -> write.code == ErrorCode.OK).hasSameSizeAs(servers.requests);
        assertThat(writes[writes.length - 1].retryAfterMillis)
                .as("about what the rest would take")
                .isBetween(4_000L, 7_000L);
    }

    /** A long wait for an election must not be mistaken for overload while there is still time. */
    @Test
    void allAreSentAfterAnElection() {
        servers.answerTime = Duration.ofMillis(20);
        LongStream.of(1, 2, 3).forEach(server -> servers.answer(server, ErrorCode.NOT_LEADER));

        begin();
        servers.pass(Duration.ofMillis(2_500));
        servers.answers.clear();
        servers.pass(TIMEOUT);

        assertThat(Stream.of(writes).map(write -> write.code).distinct()).containsExactly(ErrorCode.OK);
    }

    @Test
    void largeWritesWaitInOrderAndSmallOnesPassThem() {
        servers.answerTime = Duration.ofMillis(100);
        Outcome[] mixed = IntStream.rangeClosed(0, 20)
                .mapToObj(number -> new Outcome(
                        OperationType.OPERATION_TYPE_PUT,
                        ByteString.copyFrom(new byte[number < 20 ? 512 << 10 : 100]),
                        new OperationRequest.Target.Shard(ScriptedServers.SHARD),
                        TIMEOUT))
                .toArray(Outcome[]::new);

        servers.begin(ScriptedServers.record(1, new ServerId(1), 1, 2, 3), mixed);
        servers.pass(Duration.ofMillis(250));
        assertThat(IntStream.range(0, mixed.length).filter(number -> mixed[number].code != null))
                .containsExactly(0, 1, 2, 3, 4, 5, 20);

        servers.pass(TIMEOUT);
        assertThat(mixed).allMatch(write -> write.code == ErrorCode.OK).hasSameSizeAs(servers.requests);
    }

    private void begin() {
        servers.begin(ScriptedServers.record(1, new ServerId(1), 1, 2, 3), writes);
    }
}
