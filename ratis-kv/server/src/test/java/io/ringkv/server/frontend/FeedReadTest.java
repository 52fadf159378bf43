package io.ringkv.server.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.ringkv.common.Feature;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.wire.ShardMapMessages;
import io.ringkv.rpc.ChangesOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.server.fake.FakeShard;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FeedReadTest {
    private static final long READ_THROUGH = 5;

    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @Test
    void aReaderThatHasAllChangesFindsNoGapIfAWriteFollowsEachView() {
        FakeShard shard = frontend.replica.state();
        shard.setLevel(Feature.FEEDS.level());
        shard.setRevision(READ_THROUGH);
        AtomicLong revision = new AtomicLong(READ_THROUGH);
        shard.afterEachView(() -> shard.applyForeign(revision.incrementAndGet()));
        ChangesOp read = ChangesOp.newBuilder()
                .setFeed(true)
                .setPrefix(true)
                .setRange(ShardMapMessages.toMessage(TokenRange.fullCircle()))
                .setAfterRevision(READ_THROUGH)
                .build();
        TestStream stream = frontend.stream();

        stream.send(FrontendHarness.request(1, OperationType.OPERATION_TYPE_CHANGES, read)
                .build());

        assertThat(stream.awaitReplies(1)).singleElement().satisfies(reply -> {
            assertThat(reply.getCode()).as(reply.getMessage()).isEqualTo(ErrorCode.OK.number());
            assertThat(reply.getRevision()).isGreaterThanOrEqualTo(READ_THROUGH);
        });
    }
}
