package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.ringkv.common.Await;
import io.ringkv.common.FeatureLevel;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.common.shardmap.ShardMap;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.GetResult;
import io.ringkv.rpc.MultiGetOp;
import io.ringkv.rpc.MultiGetResult;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.PutOp;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.rpc.ScanOp;
import io.ringkv.rpc.ScanResult;
import io.ringkv.server.fake.FakeReplica;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class FrontendStreamTest {
    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @Test
    void takesRequestsInTheFrameOfTheHello() {
        TestStream stream = frontend.rawStream();

        stream.send(ClientFrame.newBuilder()
                .setHello(FrontendHarness.hello().toBuilder().clearClusterId().clearServerId())
                .addRequests(get(1, "k"))
                .build());

        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.KEY_NOT_FOUND.number());
    }

    @Test
    void closesAStreamThatDoesNotBeginWithHello() {
        TestStream stream = frontend.rawStream();

        stream.send(get(1, "k"));

        assertThat(stream.awaitFailure().getCode()).isEqualTo(ErrorCode.MALFORMED_FRAME.number());
        assertThat(stream.awaitEnd().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void closesOnlyTheStreamThatSaysHelloTwice() {
        TestStream healthy = frontend.stream();
        TestStream stream = frontend.stream();

        stream.send(ClientFrame.newBuilder().setHello(FrontendHarness.hello()).build());

        assertThat(stream.awaitFailure().getMessage()).contains("second hello");
        healthy.send(get(1, "k"));
        assertThat(healthy.awaitReply().getId()).isEqualTo(1);
    }

    @Test
    void answersPings() {
        TestStream stream = frontend.stream();

        stream.send(ClientFrame.newBuilder().setPing(77).build());

        stream.awaitPong(77);
    }

    @Test
    void sendsKeepalivesWhenIdle() {
        TestStream stream = frontend.stream();

        stream.awaitFrames(3);
    }

    @Test
    void tellsOfANewerShardMap() {
        TestStream stream = frontend.stream();

        frontend.shardMap.set(
                new ShardMap(FrontendHarness.CLUSTER, 12, 1, List.of(), List.of(), List.of(), FeatureLevel.LOWEST));
        frontend.service.ringEpochChanged();

        stream.awaitRingEpoch(12);
    }

    @Test
    void disconnectsAnIdleClient() throws Exception {
        try (FrontendHarness strict = new FrontendHarness(silence(200))) {
            TestStream stream = strict.stream();

            assertThat(stream.awaitFailure().getCode()).isEqualTo(ErrorCode.CONNECTION_LOST.number());
        }
    }

    @Test
    void endsAStreamGracefullyAfterTheLastAnswer() {
        TestStream stream = frontend.stream();
        stream.send(put(1, 1, "k"));
        stream.finish();

        replicaApplies(1);

        assertThat(stream.awaitReply().getCode()).isZero();
        assertThat(stream.awaitEnd().getCode()).isEqualTo(Status.Code.OK);
    }

    @Test
    void appliesWritesAndReadsThem() throws Exception {
        frontend.replica.applyAtOnce();
        TestStream stream = frontend.stream();

        stream.send(put(1, 1, "a"), put(2, 2, "b"));
        List<Reply> written = stream.awaitReplies(2);
        stream.send(
                get(3, "a"),
                request(4, OperationType.OPERATION_TYPE_MULTI_GET, multiGet("b", "none", "a"))
                        .build(),
                request(
                                5,
                                OperationType.OPERATION_TYPE_SCAN,
                                ScanOp.newBuilder().setLimit(1).build())
                        .build());
        List<Reply> read = stream.awaitReplies(3).stream()
                .sorted(Comparator.comparingLong(Reply::getId))
                .toList();

        assertThat(written).extracting(Reply::getId).containsExactly(1L, 2L);
        assertThat(written).extracting(Reply::getRevision).containsExactly(1L, 2L);
        assertThat(GetResult.parseFrom(read.get(0).getBody()).getEntry().getValue())
                .isEqualTo(ByteString.copyFromUtf8("value of a"));
        assertThat(read.get(0).getRevision()).isEqualTo(2);
        assertThat(MultiGetResult.parseFrom(read.get(1).getBody()).getEntriesList())
                .extracting(entry -> entry.getKey().toStringUtf8())
                .containsExactly("b", "a");
        ScanResult page = ScanResult.parseFrom(read.get(2).getBody());
        assertThat(page.getEntriesList())
                .extracting(entry -> entry.getKey().toStringUtf8())
                .containsExactly("a");
        assertThat(page.getMore()).isTrue();
        assertThat(page.getNextStart().toStringUtf8()).isEqualTo("b");
    }

    @Test
    void leavesValuesOutWhenAsked() throws Exception {
        frontend.replica.state().store(new byte[] {'a'}, new byte[] {1, 2, 3});

        Reply get = frontend.execute(request(
                        1,
                        OperationType.OPERATION_TYPE_GET,
                        GetOp.newBuilder()
                                .setKey(ByteString.copyFromUtf8("a"))
                                .setMetadataOnly(true)
                                .build())
                .build());
        Reply scan = frontend.execute(request(
                        2,
                        OperationType.OPERATION_TYPE_SCAN,
                        ScanOp.newBuilder().setKeysOnly(true).build())
                .build());

        assertThat(GetResult.parseFrom(get.getBody()).getEntry().getValue()).isEmpty();
        assertThat(GetResult.parseFrom(get.getBody()).getEntry().getVersion()).isEqualTo(1);
        assertThat(ScanResult.parseFrom(scan.getBody()).getEntries(0).getValue())
                .isEmpty();
    }

    @Test
    void sendsTheAnswersOfOneEntryInOneFrame() {
        TestStream stream = frontend.stream();
        List<Request> requests = new ArrayList<>();
        for (int i = 1; i <= 41; i++) {
            requests.add(put(i, i, "k" + i));
        }
        stream.send(requests.toArray(Request[]::new));
        // An answer to what came later shows that all of the frame before was taken.
        stream.send(get(42, "k"));
        stream.awaitReply();

        replicaApplies(1);
        stream.awaitReply();
        awaitUndecided(1);
        // Not beside the loop: it may come by at any time and send what is there.
        frontend.onLoop(frontend.replica::applyNext);
        stream.awaitReplies(40);

        assertThat(stream.repliesPerFrame()).containsExactly(1, 1, 40);
    }

    @Test
    void sendsTheAnswersOfOneBarrierRoundInOneFrame() {
        frontend.replica.state().keepOnHeap();
        frontend.barrier.hold();
        TestStream stream = frontend.stream();
        for (int i = 1; i <= 30; i++) {
            stream.send(get(i, "k"));
        }
        awaitHeld(30);

        frontend.onLoop(frontend.barrier::serveHeld);
        stream.awaitReplies(30);

        assertThat(stream.repliesPerFrame()).containsExactly(30);
    }

    @Test
    void answersADuplicateOnAnotherStreamWithTheOutcomeOfTheFirst() {
        TestStream first = frontend.stream();
        TestStream second = frontend.stream();
        first.send(put(1, 1, "k"));
        awaitUndecided(1);
        second.send(put(9, 1, "k"));
        second.send(ClientFrame.newBuilder().setPing(1).build());
        second.awaitPong(1);

        replicaApplies(1);

        assertThat(first.awaitReply().getRevision()).isEqualTo(1);
        Reply joined = second.awaitReply();
        assertThat(joined.getId()).isEqualTo(9);
        assertThat(joined.getRevision()).isEqualTo(1);
        assertThat(frontend.replica.state().appliedSequences()).containsExactly(1L);
    }

    @Test
    void opensASessionWithTheFirstWrite() {
        frontend.replica.applyAtOnce();
        Request first = put(1, 1, "k").toBuilder()
                .setSession(0)
                .setClientId(FrontendHarness.CLIENT)
                .build();

        assertThat(frontend.execute(first).getCode()).isZero();
    }

    @Test
    void doesNotStopTheStreamForOneShardWithoutLeaderOrWithAHungLog() {
        frontend.replica.loseLeadership(null);
        FakeReplica hung = frontend.host.add(new FakeReplica(2, TokenRange.fullCircle()));
        FakeReplica healthy = frontend.host.add(new FakeReplica(3, TokenRange.fullCircle()));
        healthy.applyAtOnce();
        TestStream stream = frontend.stream();

        stream.send(put(1, 1, "k"));
        stream.send(put(2, 1, "k").toBuilder().setShard(2).build());
        stream.send(put(3, 1, "k").toBuilder().setShard(3).build());

        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.NOT_LEADER.number());
        assertThat(stream.awaitReply().getId()).isEqualTo(3);
        assertThat(hung.undecided()).isEqualTo(1);
    }

    @Test
    void endsAllStreamsWhenItStops() {
        TestStream stream = frontend.stream();

        frontend.service.closeStreams();

        assertThat(stream.awaitFailure().getCode()).isEqualTo(ErrorCode.SHUTTING_DOWN.number());
        assertThat(stream.awaitEnd().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }

    @Test
    void forgetsCancelledStreams() {
        TestStream stream = frontend.stream();

        stream.cancel();

        Await.until("no stream is open", () -> frontend.service.openStreams() == 0);
    }

    @Test
    void dropsTheQueuedWritesOfAStreamThatWasReset() {
        TestStream leaving = frontend.stream();
        leaving.send(put(1, 1, "a"));
        awaitUndecided(1);
        leaving.send(put(2, 2, "b"), get(3, "none"));
        assertThat(leaving.awaitReply().getId()).isEqualTo(3);
        leaving.cancel();
        Await.until("no stream is open", () -> frontend.service.openStreams() == 0);

        TestStream next = frontend.stream();
        next.send(put(1, 3, "c"));
        replicaApplies(2);
        assertThat(next.awaitReply().getCode()).isZero();
        next.send(get(2, "b"));
        assertThat(next.awaitReply().getCode()).isEqualTo(ErrorCode.KEY_NOT_FOUND.number());
    }

    private void replicaApplies(int entries) {
        for (int i = 0; i < entries; i++) {
            awaitUndecided(1);
            frontend.replica.applyNext();
        }
    }

    private void awaitUndecided(int count) {
        Await.until(count + " entries are undecided", () -> frontend.replica.undecided() == count);
    }

    private void awaitHeld(int count) {
        Await.until(count + " reads wait for the barrier", () -> frontend.barrier.held() == count);
    }

    private static FrontendSettings silence(int millis) {
        FrontendSettings s = FrontendHarness.SETTINGS;
        return new FrontendSettings(
                s.streamCreditBytes(),
                s.streamResultBytes(),
                s.requestBytesMax(),
                s.streamsMax(),
                s.heartbeatMillis(),
                millis,
                s.retryAfterMillis(),
                s.sweepMillis(),
                s.replicaWaitMillis(),
                s.slowRequest(),
                s.leaderlessMillis());
    }

    private static Request put(long id, long sequence, String key) {
        PutOp put = PutOp.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("value of " + key))
                .build();
        return request(id, OperationType.OPERATION_TYPE_PUT, put)
                .setSession(5)
                .setSequence(sequence)
                .build();
    }

    private static Request get(long id, String key) {
        GetOp get = GetOp.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return request(id, OperationType.OPERATION_TYPE_GET, get).build();
    }

    private static MultiGetOp multiGet(String... keys) {
        MultiGetOp.Builder op = MultiGetOp.newBuilder();
        for (String key : keys) {
            op.addKeys(ByteString.copyFromUtf8(key));
        }
        return op.build();
    }
}
