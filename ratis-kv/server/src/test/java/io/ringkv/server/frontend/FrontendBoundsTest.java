package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.KvGrpc;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanOp;
import io.ringkv.server.fake.FakeReplica;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** However a client behaves, the memory it costs is bounded, and others are served. */
class FrontendBoundsTest {
    private static final int VALUE_BYTES = 100_000;

    @Test
    void readsNoMoreForAClientThatDoesNotTakeItsResults() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            frontend.replica.state().store(new byte[] {'k'}, new byte[VALUE_BYTES]);
            TestStream slow = TestStream.slowReader(KvGrpc.newStub(frontend.channel()));
            slow.send(ClientFrame.newBuilder().setHello(FrontendHarness.hello()).build());
            slow.awaitWelcome();
            int reads = 500;
            for (int i = 1; i <= reads; i++) {
                slow.send(get(i));
            }
            TestStream other = frontend.stream();

            Await.until(
                    "some reads are carried out", () -> frontend.replica.state().gets() >= 4);
            for (int i = 1; i <= 50; i++) {
                other.send(get(i));
                assertThat(other.awaitReply().getCode()).isZero();
            }

            // What is made and not sent, and what the transport took: a window of 1 MiB and a frame or two.
            int forOthers = 50;
            long madeBytes = (long) (frontend.replica.state().gets() - forOthers) * VALUE_BYTES;
            assertThat(madeBytes).isLessThan(FrontendHarness.SETTINGS.streamResultBytes() + (3L << 20));
            slow.request(Integer.MAX_VALUE);
            assertThat(slow.awaitReplies(reads)).extracting(Reply::getId).doesNotHaveDuplicates();
        }
    }

    @Test
    void readsNoFurtherFrameBeyondTheCredit() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            FakeReplica healthy = frontend.host.add(new FakeReplica(2, TokenRange.fullCircle()));
            healthy.applyAtOnce();
            TestStream greedy = frontend.stream();
            int writes = 100;
            for (int i = 1; i <= writes; i++) {
                greedy.send(put(1, i, 60_000));
            }
            TestStream other = frontend.stream();
            for (int i = 1; i <= 50; i++) {
                other.send(put(2, i, 10));
                assertThat(other.awaitReply().getCode()).isZero();
            }

            Await.until(
                    "the credit is used", () -> frontend.requestBytes() > FrontendHarness.SETTINGS.streamCreditBytes());
            assertThat(frontend.requestBytes()).isLessThan(FrontendHarness.SETTINGS.streamCreditBytes() + 70_000);

            List<Reply> replies = new ArrayList<>();
            while (replies.size() < writes) {
                Await.until("an entry", () -> frontend.replica.undecided() > 0 || greedy.waitingReplies() > 0);
                if (frontend.replica.undecided() > 0) {
                    frontend.replica.applyNext();
                }
                while (greedy.waitingReplies() > 0) {
                    replies.add(greedy.awaitReply());
                }
            }
            assertThat(replies).allMatch(reply -> reply.getCode() == 0);
            assertThat(frontend.replica.state().appliedSequences()).isSorted().hasSize(writes);
            Await.until("all memory is given back", () -> frontend.requestBytes() == 0);
        }
    }

    @Test
    void refusesWhatTheMemoryForAllClientsDoesNotHold() throws Exception {
        FrontendSettings s = FrontendHarness.SETTINGS;
        FrontendSettings small = new FrontendSettings(
                s.streamCreditBytes(),
                s.streamResultBytes(),
                100_000,
                s.streamsMax(),
                s.heartbeatMillis(),
                s.idleTimeoutMillis(),
                s.retryAfterMillis(),
                s.sweepMillis(),
                s.replicaWaitMillis(),
                s.slowRequest(),
                s.leaderlessMillis());
        try (FrontendHarness frontend = new FrontendHarness(small)) {
            TestStream first = frontend.stream();
            first.send(put(1, 1, 70_000));
            Await.until("the first entry", () -> frontend.replica.undecided() == 1);
            TestStream stream = frontend.stream();
            stream.send(put(1, 2, 70_000));

            Reply refused = stream.awaitReply();
            assertThat(refused.getId()).isEqualTo(2);
            assertThat(refused.getCode()).isEqualTo(ErrorCode.OVERLOADED.number());
            assertThat(refused.getRetryAfterMillis()).isEqualTo(s.retryAfterMillis());
            assertThat(refused.getNotProposed()).isTrue();

            Await.until("the entry", () -> frontend.replica.undecided() == 1);
            frontend.replica.applyNext();
            first.awaitReply();
            stream.send(put(1, 3, 70_000));
            Await.until("the memory is free again", () -> frontend.replica.undecided() == 1);
        }
    }

    @Test
    void givesBackTheMemoryOfStreamsThatWentAway() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            TestStream stream = frontend.stream();
            stream.send(put(1, 1, 1_000), put(1, 2, 1_000));
            frontend.barrier.hold();
            stream.send(get(3));
            Await.until("all arrived", () -> frontend.replica.undecided() == 1 && frontend.barrier.held() == 1);

            stream.cancel();
            Await.until("the stream is gone", () -> frontend.service.openStreams() == 0);
            frontend.barrier.serveHeld();
            frontend.replica.applyNext();

            Await.until("all memory is given back", () -> frontend.requestBytes() == 0);
            assertThat(frontend.replica.undecided()).as("writes for nobody").isZero();
            assertThat(frontend.replica.state().gets()).as("reads for nobody").isZero();
        }
    }

    @Test
    void aScanOfOneEntryHoldsUpNoOtherRequest() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            frontend.host.add(new FakeReplica(2, TokenRange.fullCircle()));
            TestStream stream = frontend.stream();
            ScanOp scan = ScanOp.newBuilder().setLimit(1).build();

            // Readers of shard 1 block on its lock.
            synchronized (frontend.replica.state()) {
                stream.send(request(1, OperationType.OPERATION_TYPE_SCAN, scan).build());
                stream.send(get(2).toBuilder().setShard(2).build());
                assertThat(stream.awaitReply().getId()).isEqualTo(2);
            }
            assertThat(stream.awaitReply().getId()).isEqualTo(1);
        }
    }

    /**
     * Guards against: followers ask how new the leader's state is, and each time it walks over millions of deleted
     * keys.
     */
    @Test
    void aScanOfNothingWaitsForNoOther() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            TestStream stream = frontend.stream();
            ByteString key = ByteString.copyFromUtf8("a");
            ScanOp nothing = ScanOp.newBuilder().setStart(key).setEnd(key).build();
            frontend.replica.state().hangStore();

            stream.send(scan(1, 1));
            stream.send(request(2, OperationType.OPERATION_TYPE_SCAN, nothing).build());

            assertThat(stream.awaitReply().getId()).isEqualTo(2);
            frontend.replica.state().resumeStore();
            assertThat(stream.awaitReply().getId()).isEqualTo(1);
        }
    }

    /**
     * Guards against: pages that nobody waits for any more are read one after the other, and those that count come too
     * late.
     */
    @Test
    void aScanThatWaitedTooLongIsNotCarriedOut() throws Exception {
        try (FrontendHarness frontend = new FrontendHarness()) {
            TestStream stream = frontend.stream();
            frontend.replica.state().hangStore();

            stream.send(scan(1, 1), scan(2, 1).toBuilder().setBudgetMillis(50).build());

            assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.DEADLINE_EXCEEDED_NOT_APPLIED.number());
            frontend.replica.state().resumeStore();
            assertThat(stream.awaitReply().getId()).isEqualTo(1);
        }
    }

    private static Request scan(long id, int shard) {
        return request(
                        id,
                        OperationType.OPERATION_TYPE_SCAN,
                        ScanOp.newBuilder().setLimit(1).build())
                .setShard(shard)
                .build();
    }

    private static Request put(int shard, long sequence, int valueBytes) {
        PutOp put = PutOp.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        return request(sequence, OperationType.OPERATION_TYPE_PUT, put)
                .setShard(shard)
                .setSession(5)
                .setSequence(sequence)
                .build();
    }

    private static Request get(long id) {
        GetOp get = GetOp.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
        return request(id, OperationType.OPERATION_TYPE_GET, get).build();
    }
}
