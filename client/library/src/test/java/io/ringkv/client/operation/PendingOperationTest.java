package io.ringkv.client.operation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.client.operation.OperationRequest.Target;
import io.ringkv.client.retry.AttemptOutcome;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.error.RingKvException;
import io.ringkv.common.id.ShardId;
import io.ringkv.common.shardmap.ShardRecord;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import java.time.Duration;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class PendingOperationTest {
    private static final int ASKED_MILLIS = 20;
    private static final int ROUNDS = 1_000;

    @Test
    void backsOffForTheRequestedTimeWithJitter() {
        SplittableRandom random = new SplittableRandom(7);
        Set<Long> pauses = new TreeSet<>();
        for (int round = 0; round < ROUNDS; round++) {
            PendingOperation refused = refused(ASKED_MILLIS);
            refused.pause(0, ASKED_MILLIS, random);
            pauses.add(refused.retryAtNanos);
        }

        assertThat(pauses)
                .hasSizeGreaterThan(ROUNDS / 2)
                .allMatch(nanos -> nanos >= TimeUnit.MILLISECONDS.toNanos(ASKED_MILLIS))
                .allMatch(nanos -> nanos <= TimeUnit.MILLISECONDS.toNanos(2 * ASKED_MILLIS));
    }

    @Test
    void reportsTheRetryDelayToItsCaller() {
        RingKvException failure = Failures.of(refused(ASKED_MILLIS), ErrorCode.OVERLOADED, "It was refused");

        assertThat(failure.retryAfterMillis()).isEqualTo(ASKED_MILLIS);
    }

    private static PendingOperation refused(long retryAfterMillis) {
        PendingOperation operation = new Nothing();
        operation.noteOutcome(
                new AttemptOutcome(AttemptOutcome.Kind.REFUSED, ErrorCode.OVERLOADED, false, false, retryAfterMillis),
                null);
        return operation;
    }

    private static final class Nothing extends PendingOperation {
        Nothing() {
            super(new OperationRequest(
                    OperationType.OPERATION_TYPE_GET,
                    ByteString.EMPTY,
                    new Target.Shard(new ShardId(1)),
                    Consistency.CONSISTENCY_LINEARIZABLE,
                    false,
                    Duration.ofSeconds(1)));
        }

        @Override
        protected void succeeded(Reply reply, ShardRecord shard) {}

        @Override
        protected void failed(RingKvException failure) {}
    }
}
