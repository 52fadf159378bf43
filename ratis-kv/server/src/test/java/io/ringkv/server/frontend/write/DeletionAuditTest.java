package io.ringkv.server.frontend.write;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.Span;
import io.ringkv.rpc.BatchItem;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.SpanCheck;
import io.ringkv.rpc.TxnWrite;
import io.ringkv.shard.txn.RangeDeletion;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class DeletionAuditTest {
    private static final Span PREFIX = Span.ofPrefix(key("q"));

    @Test
    void countsTheKeysOfARangeThatATransactionEmpties() {
        assertThat(deleted(PREFIX, 2, "q1", "q2", "other")).isEqualTo(2);
        assertThat(deleted(PREFIX, 1, "q")).isEqualTo(1);
        assertThat(deleted(PREFIX.through(key("q2"), false), 2, "q1", "q2")).isEqualTo(2);
    }

    @Test
    void ignoresScansSingleDeletionsAndQueues() {
        assertThat(deleted(PREFIX, 2)).isZero();
        assertThat(deleted(PREFIX, 2, "q1", "other")).isZero();
        assertThat(deleted(PREFIX, 0, "q1")).isZero();
        assertThat(deleted(PREFIX.through(key("q1"), false), 1, "q1")).isZero();
        assertThat(deleted(PREFIX.through(key("q1"), true), 1, "q1")).isZero();
    }

    private static int deleted(Span span, int found, String... keys) {
        return RangeDeletion.deletedKeys(
                SpanCheck.newBuilder()
                        .setSpan(span.toMessage(span.tokens()))
                        .setKeys(found)
                        .build(),
                Stream.of(keys)
                        .map(key -> TxnWrite.newBuilder()
                                .setItem(BatchItem.newBuilder()
                                        .setDelete(DeleteOp.newBuilder().setKey(key(key))))
                                .build())
                        .toList());
    }

    private static ByteString key(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
