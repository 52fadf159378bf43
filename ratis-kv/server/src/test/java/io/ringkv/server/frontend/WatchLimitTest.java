package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Request;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The server never sweeps during this test, so a watch waits until the shard changes. */
class WatchLimitTest {
    private static final int HOUR_MILLIS = 3_600_000;
    private static final int EXCESS = 3;

    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness(new FrontendSettings(
            64 << 20, 64 << 20, 128 << 20, 8, 50, HOUR_MILLIS, 7, HOUR_MILLIS, 60_000, Duration.ofMinutes(1), 10_000));

    @Test
    void refusesWatchesBeyondTheLimitAndAdmitsAsManyAgainAfterTheyWereAnswered() {
        TestStream stream = frontend.stream();

        for (int revision = 0; revision < 2; revision++) {
            watches(revision, Limits.MAX_WATCHES + EXCESS).forEach(stream::send);
            assertThat(stream.awaitReplies(EXCESS)).allSatisfy(reply -> {
                assertThat(reply.getCode()).isEqualTo(ErrorCode.TOO_MANY_WATCHES.number());
                assertThat(reply.getMessage()).contains("limit of " + Limits.MAX_WATCHES + " watches");
            });

            frontend.replica.state().applyForeign(revision + 1);
            assertThat(stream.awaitReplies(Limits.MAX_WATCHES))
                    .noneMatch(reply -> reply.getCode() == ErrorCode.TOO_MANY_WATCHES.number());
        }
    }

    private static List<Request> watches(long afterRevision, int count) {
        ChangesOp watch = ChangesOp.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRange(ShardMapMessages.toMessage(TokenRange.fullCircle()))
                .setAfterRevision(afterRevision)
                .build();
        return IntStream.rangeClosed(1, count)
                .mapToObj(i -> FrontendHarness.request(
                                afterRevision * count + i, OperationType.OPERATION_TYPE_CHANGES, watch)
                        .setBudgetMillis(60_000)
                        .build())
                .toList();
    }
}
