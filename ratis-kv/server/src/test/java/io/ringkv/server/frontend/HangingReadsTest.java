package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanOp;
import io.ringkv.server.fake.FakeReplica;
import io.ringkv.server.fake.FakeShard;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The store of shard 1 hangs, on a server with one event loop. Only the reads that need that store wait. */
class HangingReadsTest {
    private static final ByteString KEY = ByteString.copyFromUtf8("k");
    private static final int THREADS_PER_SHARD = FrontendHarness.GET_THREADS / 2;

    private final FrontendHarness frontend = new FrontendHarness();
    private final FakeShard hanging = frontend.replica.state();
    private final TestStream stream = frontend.stream();

    @BeforeEach
    void hang() {
        frontend.replica.applyAtOnce();
        FakeReplica healthy =
                frontend.host.add(new FakeReplica(2, TokenRange.fullCircle())).applyAtOnce();
        healthy.state().store(KEY.toByteArray(), new byte[1]);
        hanging.store(KEY.toByteArray(), new byte[1]);
        hanging.hangStore();
    }

    @AfterEach
    void close() throws InterruptedException {
        hanging.resumeStore();
        frontend.close();
    }

    @Test
    void servesOtherShardsAndAllWritesWhileMoreReadsHangThanThereAreThreads() {
        Request[] reads = LongStream.rangeClosed(1, 5 * FrontendHarness.GET_THREADS)
                .mapToObj(id -> id % 4 == 0 ? scan(id, 1) : id % 4 == 1 ? multiGet(id, 1) : get(id, 1))
                .toArray(Request[]::new);
        stream.send(reads);
        Await.until("gets and one scan hang", () -> hanging.hangingReads() == THREADS_PER_SHARD + 1);

        for (TestStream client : new TestStream[] {stream, frontend.stream()}) {
            client.send(get(101, 2), multiGet(102, 2), scan(103, 2), put(104, 2), put(105, 1));
            assertThat(client.awaitReplies(5)).allMatch(reply -> reply.getId() > 100 && reply.getCode() == 0);
        }
        assertThat(frontend.execute(get(1, 2)).getCode()).isZero();
        assertThat(hanging.hangingReads()).isEqualTo(THREADS_PER_SHARD + 1);

        hanging.resumeStore();
        assertThat(stream.awaitReplies(reads.length))
                .allMatch(reply -> reply.getCode() == 0)
                .extracting(Reply::getId)
                .doesNotHaveDuplicates();
    }

    @Test
    void answersTheReadsBeforeAndBehindAHangingOneInTheSameFrame() {
        stream.send(get(1, 2), get(2, 1), get(3, 2));

        assertThat(stream.awaitReplies(2)).extracting(Reply::getId).containsExactlyInAnyOrder(1L, 3L);
    }

    @Test
    void answersAReadThatEndsWithAnErrorAndReleasesItsMemory() {
        hanging.breakStore(new StackOverflowError("thrown by the test"));

        stream.send(get(1, 1));

        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.INTERNAL.number());
        assertThat(frontend.requestBytes()).isZero();
    }

    @Test
    void answersFromTheHeapWithoutTheStore() {
        hanging.keepOnHeap();

        stream.send(get(1, 1), multiGet(2, 1));

        assertThat(stream.awaitReplies(2)).allMatch(reply -> reply.getCode() == 0);
    }

    @Test
    void aSessionReadDoesNotHoldUpTheThreadThatAppliesEntries() {
        stream.send(get(1, 1).toBuilder()
                .setConsistency(Consistency.CONSISTENCY_SESSION)
                .setMinimumRevision(5)
                .build());
        Await.until("the read waits for its revision", () -> hanging.waiting() == 1);

        hanging.applyForeign(5);

        Await.until("the read hangs", () -> hanging.hangingReads() == 1);
    }

    @Test
    void releasesQueuedReadsThatExpireOrAreCancelled() {
        LongStream.rangeClosed(1, THREADS_PER_SHARD).forEach(id -> stream.send(get(id, 1)));
        Await.until("the shard's threads hang", () -> hanging.hangingReads() == THREADS_PER_SHARD);
        double heldByHangingReads = frontend.requestBytes();

        stream.send(get(100, 1).toBuilder().setBudgetMillis(50).build());
        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED.number());

        TestStream leaving = frontend.stream();
        leaving.send(get(1, 1));
        Await.until("the read has arrived", () -> frontend.requestBytes() > heldByHangingReads);
        leaving.cancel();
        Await.until("its memory is released", () -> frontend.requestBytes() == heldByHangingReads);

        hanging.resumeStore();
        stream.awaitReplies(THREADS_PER_SHARD);
        assertThat(hanging.gets()).isEqualTo(THREADS_PER_SHARD);
    }

    private static Request get(long id, int shard) {
        return onShard(
                shard,
                request(
                        id,
                        OperationType.OPERATION_TYPE_GET,
                        GetOp.newBuilder().setKey(KEY).build()));
    }

    private static Request multiGet(long id, int shard) {
        MultiGetOp keys =
                MultiGetOp.newBuilder().addKeys(KEY).addKeys(KEY.concat(KEY)).build();
        return onShard(shard, request(id, OperationType.OPERATION_TYPE_MULTI_GET, keys));
    }

    private static Request scan(long id, int shard) {
        return onShard(
                shard,
                request(
                        id,
                        OperationType.OPERATION_TYPE_SCAN,
                        ScanOp.newBuilder().setLimit(1).build()));
    }

    private static Request put(long id, int shard) {
        PutOp put = PutOp.newBuilder().setKey(KEY).build();
        return onShard(
                shard,
                request(id, OperationType.OPERATION_TYPE_PUT, put).setSession(5).setSequence(id));
    }

    private static Request onShard(int shard, Request.Builder request) {
        return request.setShard(shard).setBudgetMillis(120_000).build();
    }
}
