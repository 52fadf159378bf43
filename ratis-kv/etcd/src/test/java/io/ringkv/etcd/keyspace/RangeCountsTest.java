package io.ringkv.etcd.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.wire.KeyspaceMessages;
import io.ringkv.rpc.KeyspacePage;
import io.ringkv.rpc.KeyspaceReadOp;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class RangeCountsTest {
    private final RangeCounts counts = new RangeCounts();

    /** Counts the keys after the same page at the same revision, while the shard has this many. */
    private long after(long life, long atShard) {
        return counts.after(
                        read -> CompletableFuture.completedFuture(
                                KeyspacePage.newBuilder().setCount(atShard).build()),
                        KeyspacePage.newBuilder()
                                .setNext(ByteString.copyFromUtf8("b"))
                                .build(),
                        KeyspaceReadOp.Range.newBuilder()
                                .setSpan(KeyspaceMessages.ALL_KEYS)
                                .build(),
                        life,
                        7)
                .join();
    }

    @Test
    void aLaterKeyspaceThatRepeatsARevisionIsCountedAgain() {
        assertThat(after(0, 5)).isEqualTo(5);
        assertThat(after(0, 9)).as("remembered").isEqualTo(5);

        assertThat(after(10, 9)).isEqualTo(9);
    }
}
