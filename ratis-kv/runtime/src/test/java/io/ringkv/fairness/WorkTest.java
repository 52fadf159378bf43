package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
import io.ringkv.rpc.Reply;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;

class WorkTest {
    private static final String RANGE_CONDITION = "conditions { span { start: 'a' end: 'b' } }";

    private static long costOf(String txn) throws TextFormat.ParseException {
        KeyspaceTxn parsed = TextFormat.parse(txn, KeyspaceTxn.class);
        long cost = Work.costOfTxnIn(KeyspaceWriteOp.newBuilder().setTxn(parsed).build());
        assertThat(Work.costOfTxnIn(
                        KeyspaceReadOp.newBuilder().setDecide(parsed).build()))
                .isEqualTo(cost);
        return cost;
    }

    @Test
    void theUpdateThatKubernetesSendsCostsNoMoreThanAPut() throws Exception {
        assertThat(costOf(
                        "conditions { span { start: 'k' } } then { put { key: 'k' } } otherwise { read_revision: 0 }"))
                .isZero();
    }

    private static KeyspaceWriteOp write(String txn) throws TextFormat.ParseException {
        return TextFormat.parse("txn { " + txn + " }", KeyspaceWriteOp.class);
    }

    private static KeyspacePage compared(long keys) {
        return KeyspacePage.newBuilder().setComparedKeys(keys).build();
    }

    @Test
    void aComparisonOfARangeCostsTheKeysThatItHasVisited() throws Exception {
        KeyspaceWriteOp write = write(RANGE_CONDITION);
        KeyspaceReadOp read =
                KeyspaceReadOp.newBuilder().setDecide(write.getTxn()).build();
        LongFunction<Reply> reply = keys ->
                Reply.newBuilder().setBody(compared(keys).toByteString()).build();

        assertThat(Work.costOf(write, reply.apply(3))).isLessThan(Work.REQUEST);
        assertThat(Work.costOf(read, compared(3))).isLessThan(Work.REQUEST);
        assertThat(Work.costOf(write, reply.apply(20_000))).isGreaterThan(100 * Work.REQUEST);
        assertThat(Work.costOf(read, compared(20_000))).isGreaterThan(100 * Work.REQUEST);
    }

    @Test
    void aSmallTransactionThatMayHaveCausedMuchWorkCostsManyRequests() throws Exception {
        assertThat(Work.costOf(write("otherwise { nested { " + RANGE_CONDITION + " } }"), null))
                .as("after a failure")
                .isGreaterThan(10 * Work.REQUEST);
        assertThat(costOf("then { put { key: 'k' } }".repeat(128))).isGreaterThan(10 * Work.REQUEST);
    }

    @Test
    void aCountCostsItsKeysUpToThoseThatOneRequestCanVisit() {
        KeyspaceReadOp read = KeyspaceReadOp.getDefaultInstance();
        assertThat(Work.costOf(read, KeyspacePage.newBuilder().setCount(4_000).build()))
                .isGreaterThan(10 * Work.REQUEST);
        assertThat(Work.costOf(
                        read, KeyspacePage.newBuilder().setCount(4_000_000).build()))
                .isLessThan(100 * Work.REQUEST);
    }
}
