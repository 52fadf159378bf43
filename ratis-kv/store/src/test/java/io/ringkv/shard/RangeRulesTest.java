package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.Token;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.Opcode;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.DeleteRangeOp;
import io.ringkv.rpc.PrepareOp;
import io.ringkv.rpc.RetainOp;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnOp;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rules of ranges that a golden log cannot reach. */
class RangeRulesTest {
    private static final TokenRange HALF = new TokenRange(Token.MIN, new Token(Long.MAX_VALUE));
    private static final Span ALL = Span.ofPrefix(ByteString.EMPTY);

    private final Level2Shard shard = new Level2Shard(HALF);

    @BeforeEach
    void upgrade() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.RANGES.level()));
    }

    private List<ErrorCode> checkAndDelete(TokenRange tokens) {
        return List.of(
                shard.send(
                                Opcode.TXN,
                                TxnOp.newBuilder()
                                        .addSpans(SpanCheck.newBuilder().setSpan(ALL.toMessage(tokens)))
                                        .build())
                        .code(),
                shard.send(
                                Opcode.DELETE_RANGE,
                                DeleteRangeOp.newBuilder()
                                        .setSpan(ALL.toMessage(tokens))
                                        .build())
                        .code());
    }

    @Test
    void aShardRefusesASpanWithTokensThatItHasGivenAway() {
        assertThat(checkAndDelete(HALF)).containsOnly(ErrorCode.OK);
        assertThat(checkAndDelete(new TokenRange(Token.MAX, HALF.endInclusive())))
                .containsExactly(ErrorCode.TXN_CONFLICT, ErrorCode.RANGE_CHANGED);
        assertThat(checkAndDelete(TokenRange.of(Token.MAX))).containsOnly(ErrorCode.NOT_RESPONSIBLE);
    }

    @Test
    void theSpansOfAPartSurviveASnapshotAndLockOnlyUsersKeys() {
        shard.send(
                Opcode.PREPARE,
                PrepareOp.newBuilder()
                        .setId(shard.reserve())
                        .setFloor(1)
                        .addSpans(SpanCheck.newBuilder().setSpan(ALL.toMessage(HALF)))
                        .build());
        TransactionTable table = shard.reloaded().transactions();

        assertThat(table.isLocked(InternalKey.data(new byte[] {1}))).isTrue();
        assertThat(table.isLocked(InternalKey.of(InternalKey.LEASE, 0, new byte[] {1})))
                .isFalse();
    }

    @Test
    void anAtomicDeletionThatWouldEndTheHistoryChangesNothing() {
        Level2Shard whole = new Level2Shard();
        whole.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.RANGES.level()));
        TxnOp.Builder txn = TxnOp.newBuilder()
                .addSpans(SpanCheck.newBuilder()
                        .setSpan(ALL.toMessage(TokenRange.fullCircle()))
                        .setKeys(32));
        for (int i = 0; i < 32; i++) {
            whole.put("k" + i, "x".repeat(1 << 20));
            txn.addWritesBuilder().getItemBuilder().getDeleteBuilder().setKey(ByteString.copyFromUtf8("k" + i));
        }

        assertThat(whole.send(Opcode.TXN, txn.build()).code()).isEqualTo(ErrorCode.TXN_TOO_LARGE);
        assertThat(whole.send(Opcode.TXN, txn.removeWrites(0).build()).code()).isEqualTo(ErrorCode.OK);
    }

    private long pins(int user, long revision) {
        return LongStream.rangeClosed(1, 70)
                .map(id -> shard.send(
                                Opcode.RETAIN,
                                RetainOp.newBuilder()
                                        .setReader(id << 32 | user)
                                        .setReaderRevision(revision)
                                        .build())
                        .number())
                .sum();
    }

    @Test
    void eachUserGetsAShareOfThePinsAndCanAlwaysRenewThem() {
        long revision = shard.retain();
        assertThat(List.of(pins(1, revision), pins(2, revision), pins(0, revision), pins(1, revision)))
                .containsExactly(48L, 12L, 4L, 48L);
    }
}
