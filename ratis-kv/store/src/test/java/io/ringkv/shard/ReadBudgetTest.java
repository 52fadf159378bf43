package io.ringkv.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.limit.Limits;
import io.ringkv.common.wire.Opcode;
import io.ringkv.rpc.TxnCheck;
import io.ringkv.rpc.TxnOp;
import io.ringkv.shard.apply.ShardApplier;
import io.ringkv.shardlog.LogEntry;
import java.util.Collections;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReadBudgetTest {
    private final Level2Shard shard = new Level2Shard();

    ReadBudgetTest() {
        shard.send(Opcode.SET_LEVEL, ShardFixture.level(Feature.READ_BUDGET.level()));
        shard.put("large", "x".repeat(Limits.MAX_VALUE_BYTES));
    }

    private static byte[] checks(int count) {
        return TxnOp.newBuilder()
                .addAllChecks(Collections.nCopies(
                        count,
                        TxnCheck.newBuilder()
                                .setKey(ShardFixture.bytes("large"))
                                .build()))
                .build()
                .toByteArray();
    }

    @Test
    void theLargestTransactionStopsReadingAtItsLimit() throws Exception {
        int[] reads = {0};
        RecordSource counted = new RecordSource() {
            @Override
            public byte @Nullable [] get(byte[] key) {
                reads[0]++;
                return shard.fixture.get(key);
            }

            @Override
            public void scan(byte[] from, byte[] end, BiPredicate<byte[], byte[]> visitor) {
                shard.fixture.scan(from, end, visitor);
            }
        };
        byte[] entry = shard.fixture
                .in(shard.session, 2, 1, Opcode.TXN, checks(Limits.MAX_TXN_OPERATIONS))
                .entry();

        assertThat(new ShardApplier(shard.fixture.state(), counted)
                        .apply(LogEntry.parse(entry), 1)
                        .outcomes())
                .extracting(OperationOutcome::code)
                .containsExactly(ErrorCode.TXN_TOO_LARGE);
        assertThat(reads[0]).isEqualTo(256);
    }

    @Test
    void writesBeyondTheBudgetOfAnEntrySucceedWhenTheyAreSentAgain() {
        shard.fixture
                .in(shard.session, 2, 1, Opcode.TXN, checks(255))
                .in(shard.session, 3, ShardFixture.increment("large", 1))
                .in(shard.session, 4, ShardFixture.put("k", "v"));

        assertThat(shard.fixture.apply())
                .extracting(OperationOutcome::code)
                .startsWith(ErrorCode.OK)
                .containsOnlyOnce(ErrorCode.OVERLOADED)
                .endsWith(ErrorCode.OVERLOADED);
        assertThat(shard.send(4, Opcode.PUT, ShardFixture.put("k", "v")).code()).isEqualTo(ErrorCode.OK);
    }
}
