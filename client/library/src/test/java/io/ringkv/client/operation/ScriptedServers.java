package io.ringkv.client.operation;

import com.google.protobuf.ByteString;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.ringkv.client.connection.Attempt;
import io.ringkv.client.connection.AttemptAccess;
import io.ringkv.client.connection.Transport;
import io.ringkv.client.fake.ManualLoop;
import io.ringkv.client.route.MapRefresher;
import io.ringkv.client.route.ShardRouter;
import io.ringkv.client.session.Sessions;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ClientId;
import io.ringkv.common.id.ClusterId;
import io.ringkv.common.id.GroupId;
import io.ringkv.common.id.ServerId;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ReplicaRecord;
import io.ringkv.common.shardmap.ReplicaRole;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Servers of one shard that answer after a millisecond what the test says, and a client's runner that asks them. */
final class ScriptedServers implements Transport {
    static final ShardId SHARD = new ShardId(1);
    static final long SESSION_IDLE_MILLIS = 600_000;

    /** What each server answers; success if it is not named. */
    final Map<ServerId, Reply> answers = new TreeMap<>();

    /** Servers that are up, but whose connection has just broken. */
    final Set<ServerId> reconnecting = new TreeSet<>();

    /** All that arrived. */
    final List<Request> requests = new ArrayList<>();

    /** Whether connections break between a request and its answer. */
    boolean losesAnswers;

    /** How long an answer takes after its request has arrived. */
    Duration answerTime = Duration.ZERO;
    /** Also goes on while the machine sleeps. */
    Instant timeOfDay = Instant.EPOCH;

    /** Answers instead of {@link #answers}, unless it returns null. */
    Function<Request, @Nullable Reply> script = request -> null;

    final ShardRouter router = new ShardRouter();

    private final ManualLoop loop = new ManualLoop(0);

    static ShardRecord record(long replicaEpoch, @Nullable ServerId leader, long... servers) {
        List<ReplicaRecord> replicas = LongStream.of(servers)
                .mapToObj(server -> new ReplicaRecord(new ServerId(server), ReplicaRole.VOTER))
                .toList();
        return new ShardRecord(
                SHARD, new GroupId(new UUID(1, 1)), 1, TokenRange.fullCircle(), 1, replicaEpoch, replicas, leader);
    }

    static Reply.Builder refusal(ErrorCode code) {
        return Reply.newBuilder().setNotProposed(true).setCode(code.number()).setMessage(code.name());
    }

    void answer(long server, ErrorCode code) {
        answers.put(new ServerId(server), refusal(code).build());
    }

    /** Begins operations with a client that knows the shard as the record has it, and nothing else. */
    OperationRunner begin(ShardRecord known, PendingOperation... operations) {
        router.learn(new ShardMap(
                new ClusterId(new UUID(2, 2)), 1, 3, List.of(known), List.of(), List.of(), FeatureLevel.HIGHEST));
        OperationRunner runner = new OperationRunner(
                new RunnerSettings(
                        operations.length, 16 << 20, SESSION_IDLE_MILLIS, () -> timeOfDay, new SimpleMeterRegistry()),
                loop,
                this,
                router,
                new NoRefresher(),
                new Sessions<>(new ClientId(5, 6)),
                new Random(1));
        List.of(operations).forEach(runner::submit);
        return runner;
    }

    void pass(Duration time) {
        timeOfDay = timeOfDay.plus(time);
        loop.runFor(time.toNanos());
    }

    @Override
    public boolean isUsable(ServerId server) {
        return !reconnecting.contains(server);
    }

    @Override
    public boolean isUnreachable(ServerId server) {
        return false;
    }

    @Override
    public void send(ServerId server, Attempt attempt) {
        loop.after(TimeUnit.MILLISECONDS.toNanos(1), () -> {
            if (!AttemptAccess.isWanted(attempt)) {
                return;
            }
            requests.add(AttemptAccess.toRequest(
                    attempt, requests.size(), loop.clock().nanos()));
            if (losesAnswers) {
                AttemptAccess.lost(attempt, true, "connection reset");
            } else {
                Reply scripted = script.apply(requests.get(requests.size() - 1));
                Reply reply = scripted != null ? scripted : answers.getOrDefault(server, Reply.getDefaultInstance());
                loop.after(answerTime.toNanos(), () -> AttemptAccess.answered(attempt, reply));
            }
        });
    }

    /** Never refreshes the map: newer records arrive only with replies. */
    static final class NoRefresher implements MapRefresher {
        @Override
        public void refresh(@Nullable ServerId informed) {
            // No refresh is sent.
        }

        @Override
        public RingKvException noRoute() {
            return new RingKvException(ErrorCode.NO_ENDPOINT_REACHABLE, "No map");
        }
    }

    /** An operation, and how it ended. */
    static final class Outcome extends PendingOperation {
        /** Null until it has ended. */
        @Nullable
        ErrorCode code;

        long retryAfterMillis;
        String message = "";

        /** Without a body, on the shard, and linearizable. */
        Outcome(OperationType type, Duration timeout) {
            this(type, ByteString.EMPTY, new OperationRequest.Target.Shard(SHARD), timeout);
        }

        Outcome(OperationType type, ByteString body, OperationRequest.Target target, Duration timeout) {
            super(new OperationRequest(type, body, target, Consistency.CONSISTENCY_LINEARIZABLE, false, timeout));
        }

        @Override
        protected void succeeded(Reply reply, ShardRecord shard) {
            code = ErrorCode.OK;
        }

        @Override
        protected void failed(RingKvException failure) {
            code = failure.code();
            message = String.valueOf(failure.getMessage());
            retryAfterMillis = failure.retryAfterMillis();
        }
    }
}
