package io.ringkv.fairness;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import io.ringkv.rpc.KeyspaceTxn;
import io.ringkv.rpc.KeyspaceWriteOp;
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

    @Test
    void aSmallTransactionThatCausesMuchWorkCostsManyRequests() throws Exception {
        assertThat(costOf(RANGE_CONDITION)).isGreaterThan(10 * Work.REQUEST);
        assertThat(costOf("otherwise { nested { " + RANGE_CONDITION + " } }")).isGreaterThan(10 * Work.REQUEST);
        assertThat(costOf("then { put { key: 'k' } }".repeat(128))).isGreaterThan(10 * Work.REQUEST);
    }

    @Test
    void aCountCostsItsKeysUpToThoseThatOneRequestCanVisit() {
        assertThat(Work.costOf(KeyspacePage.newBuilder().setCount(4_000).build()))
                .isGreaterThan(10 * Work.REQUEST);
        assertThat(Work.costOf(KeyspacePage.newBuilder().setCount(4_000_000).build()))
                .isLessThan(100 * Work.REQUEST);
    }
}
