package io.ringkv.process.parsing;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.ringkv.rpc.TxnOp;
import org.junit.jupiter.api.Test;

class MessageBoundsTest {
    @Test
    void admitsTenThousandReadsAndWritesAndNamesTheLimitOfMore() throws Exception {
        ByteString text = ByteString.copyFromUtf8("k");
        TxnOp.Builder transaction = TxnOp.newBuilder();
        for (int i = 0; i < 10_000; i++) {
            transaction.addChecksBuilder().setKey(text);
            transaction
                    .addWritesBuilder()
                    .setLease(text)
                    .getItemBuilder()
                    .getPutBuilder()
                    .setKey(text)
                    .setValue(text);
        }
        ByteString large = transaction.build().toByteString();

        check(large);
        assertThatThrownBy(() -> check(large.concat(large).concat(large)))
                .hasMessageContaining("The TxnOp has 240000 elements; the limit is 200000");
    }

    private static void check(ByteString message) throws Exception {
        MessageBounds.REQUEST.check(TxnOp.getDescriptor(), message.toByteArray(), 0, message.size());
    }
}
