package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.IdempotentOp;
import io.ringkv.shard.write.IdempotencyRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Within the retention, the writes with one idempotency key take effect once, whichever sessions they come from. */
class IdempotencyRecordsTest {
    private final ShardFixture shard = atLevel2(ShardFixture.created());
    private long client;

    private static ShardFixture atLevel2(ShardFixture shard) {
        shard.control(Opcode.SET_LEVEL, ShardFixture.level(2)).apply();
        return shard;
    }

    /** Each write comes from a new client, as after a restart. All keys fall into one bucket. */
    private OperationOutcome send(ShardFixture to, long key, IdempotentOp.Builder write) {
        write.setKeyDigest(ByteString.copyFrom(ShardFixture.clientBytes(0, key)));
        long session = to.openSession(++client, 0);
        return to.in(session, 1, 1, Opcode.IDEMPOTENT, write.build().toByteArray())
                .applyOne();
    }

    private static IdempotentOp.Builder add(long delta) {
        return IdempotentOp.newBuilder().setIncrement(ShardFixture.increment("n", delta));
    }

    @Test
    void randomRetriesTakeEffectOnceAndGetTheFirstResult() {
        Random random = new Random(1);
        Map<Integer, OperationOutcome> first = new HashMap<>();
        for (int i = 0; i < 300; i++) {
            int key = random.nextInt(40);
            OperationOutcome outcome = send(shard.at(1_000L * i), key, add(1));
            OperationOutcome expected = first.computeIfAbsent(key, any -> outcome);
            assertThat(List.of(outcome.code(), outcome.number(), outcome.revision(), outcome.duplicate()))
                    .containsExactly(ErrorCode.OK, expected.number(), expected.revision(), false);
        }
        assertThat(shard.value("n")).isEqualTo(Integer.toString(first.size()));
        assertThat(shard.state().digest()).isEqualTo(shard.recomputedDigest());
        assertThat(shard.state().keys() - shard.state().internalCounts().records())
                .isEqualTo(1);
    }

    @Test
    void aKeyWithAnotherWriteIsRefused() {
        send(shard, 1, add(1));

        assertThat(send(shard, 1, add(2)).code()).isEqualTo(ErrorCode.IDEMPOTENCY_KEY_REUSED);
        assertThat(shard.value("n")).isEqualTo("1");
    }

    @Test
    void aFailedConditionStaysFailed() {
        IdempotentOp.Builder swap = IdempotentOp.newBuilder()
                .setBatch(ShardFixture.batch(ShardFixture.cas("n")
                        .setExpectedValue(ShardFixture.bytes("1"))
                        .setDelete(true)
                        .build()));
        send(shard, 1, swap);
        send(shard, 2, add(1));

        assertThat(send(shard, 1, swap).code()).isEqualTo(ErrorCode.VALUE_MISMATCH);
        assertThat(shard.value("n")).isEqualTo("1");
    }

    @Test
    void aFullBucketRefusesNewKeysAndKeepsOldOnesUntilTheyExpire() {
        int most = IdempotencyRecords.BUCKET_RESULTS_MAX;
        for (int key = 0; key < most; key++) {
            send(shard, key, add(1));
        }

        shard.at(Limits.IDEMPOTENCY_MILLIS);
        assertThat(send(shard, most, add(1)).code()).isEqualTo(ErrorCode.TOO_MANY_IDEMPOTENCY_KEYS);
        assertThat(send(shard, 0, add(1)).number()).isEqualTo(1);
        shard.at(Limits.IDEMPOTENCY_MILLIS + 1);
        assertThat(send(shard, most, add(1)).number()).isEqualTo(most + 1);
        assertThat(shard.state().dataBytes()).isLessThan(100);
    }

    @Test
    void aWriteThatMayBeSentAgainLeavesNoResult() {
        ShardFixture elsewhere = atLevel2(ShardFixture.created(new TokenRange(new Token(0), new Token(1))));

        assertThat(send(elsewhere, 1, add(1)).code()).isEqualTo(ErrorCode.NOT_RESPONSIBLE);
        assertThat(elsewhere.records()).isEmpty();
    }

    @Test
    void nothingIsWrittenAtLevel1OrForAMalformedBody() {
        ShardFixture old = ShardFixture.created();

        assertThat(send(old, 1, add(1)).code()).isEqualTo(ErrorCode.OPERATION_UNSUPPORTED);
        assertThat(send(shard, 1, IdempotentOp.newBuilder()).code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
        assertThat(old.records()).isEmpty();
        assertThat(shard.records()).isEmpty();
    }
}
