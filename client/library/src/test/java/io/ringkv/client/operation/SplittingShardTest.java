package io.ringkv.client.operation;

import static io.ringkv.client.operation.ScriptedServers.SHARD;
import static io.ringkv.client.operation.ScriptedServers.record;
import static io.ringkv.client.operation.ScriptedServers.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.operation.ScriptedServers.Outcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.TxnOp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a client does while the lower half of a shard that has split is unavailable. */
final class SplittingShardTest {
    private static final ShardRecord PARENT = record(1, new ServerId(1), 1, 2, 3);
    private static final ShardRecord CHILD = new ShardRecord(
            new ShardId(2),
            new GroupId(new UUID(1, 2)),
            1,
            new TokenRange(Token.MAX, new Token(100)),
            2,
            2,
            PARENT.replicas(),
            null);
    private static final ByteString LOWER = ByteString.copyFromUtf8("lower");

    private final ScriptedServers servers = new ScriptedServers();

    private static Outcome put(boolean isLower) {
        return new Outcome(
                OperationType.OPERATION_TYPE_PUT,
                isLower ? LOWER : ByteString.EMPTY,
                Target.key(new Token(isLower ? 50 : 150)),
                Duration.ofSeconds(5));
    }

    private void refuseLowerHalf(ErrorCode code) {
        servers.script =
                request -> request.getBody().equals(LOWER) ? refusal(code).build() : null;
    }

    /** So many writes would use up the retry budget within a second. */
    @ParameterizedTest
    @EnumSource(
            value = ErrorCode.class,
            names = {"NOT_RESPONSIBLE", "UNKNOWN_SHARD", "UNAVAILABLE", "NOT_LEADER", "LEADER_NOT_READY"})
    void writesGoOnAsSoonAsTheLowerHalfIsBack(ErrorCode meanwhile) {
        Outcome[] writes = Stream.generate(() -> put(true)).limit(500).toArray(Outcome[]::new);
        refuseLowerHalf(meanwhile);
        servers.begin(PARENT, writes);
        if (meanwhile != ErrorCode.NOT_RESPONSIBLE) {
            servers.router.learn(CHILD);
        }

        servers.pass(Duration.ofMillis(4_700));
        assertThat(writes).allMatch(write -> write.code == null);
        servers.script = request -> null;
        servers.pass(Duration.ofMillis(105));

        assertThat(writes).allMatch(write -> write.code == ErrorCode.OK);
    }

    @Test
    void aWriteToTheLowerHalfDoesNotHoldBackTheSessionsWindow() {
        Outcome lower = put(true);
        List<Outcome> upper = Stream.generate(() -> put(false)).limit(3_000).toList();
        refuseLowerHalf(ErrorCode.NOT_RESPONSIBLE);

        servers.begin(PARENT, Stream.concat(Stream.of(lower), upper.stream()).toArray(Outcome[]::new));
        servers.pass(Duration.ofMillis(20));

        assertThat(upper).allMatch(write -> write.code == ErrorCode.OK);
        assertThat(lower.code).isNull();
    }

    @Test
    void aWriteInDoubtKeepsItsSequenceNumberAtTheChild() {
        Outcome lower = put(true);
        servers.losesAnswers = true;
        servers.begin(PARENT, put(false), lower);
        servers.pass(Duration.ofMillis(2));
        servers.losesAnswers = false;
        refuseLowerHalf(ErrorCode.NOT_RESPONSIBLE);
        servers.pass(Duration.ofSeconds(1));

        servers.router.learn(CHILD);
        servers.script = request -> null;
        servers.pass(Duration.ofSeconds(1));

        assertThat(lower.code).isEqualTo(ErrorCode.OK);
        assertThat(servers.requests)
                .filteredOn(request -> request.getBody().equals(LOWER))
                .anyMatch(request -> request.getShard() == 2)
                .extracting(Request::getSequence)
                .containsOnly(2L);
    }

    @Test
    void aTransactionWaitsOnlyForAChildThatHasNeverHadALeader() {
        Reservations reservations = servers.begin(PARENT, put(false)).reservations();
        servers.router.learn(CHILD);
        List<ShardId> both = List.of(SHARD, CHILD.id());
        HeldCalls calls = new HeldCalls();

        CompletableFuture<Void> born = reservations.awaitChildren(both, calls, Duration.ofSeconds(2));
        assertThat(calls.targets).containsExactly(new Target.Shard(CHILD.id()));
        assertThat(born).isNotDone();
        calls.reply.complete(Reply.newBuilder().setNumber(7).build());

        assertThat(born).isCompleted();
    }

    /** Answers when the test does. */
    private static final class HeldCalls implements ShardCalls {
        final List<Target> targets = new ArrayList<>();
        final CompletableFuture<Reply> reply = new CompletableFuture<>();

        @Override
        public CompletableFuture<Reply> call(OperationRequest request) {
            targets.add(request.target());
            return reply;
        }

        @Override
        public CompletableFuture<Reply> call(Reservation reservation, TxnOp operation, Duration timeout) {
            throw new AssertionError("nothing is decided");
        }

        @Override
        public CompletableFuture<Reservation> reserve(ShardId shard, Duration timeout) {
            throw new AssertionError("nothing is reserved");
        }
    }
}
