package io.ringkv.server.frontend;

import static io.ringkv.server.frontend.FrontendHarness.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.ringkv.common.Await;
import io.ringkv.common.error.ErrorCode;
import io.ringkv.common.ring.TokenRange;
import io.ringkv.rpc.ClientFrame;
import io.ringkv.rpc.Consistency;
import io.ringkv.rpc.DeleteOp;
import io.ringkv.rpc.GetOp;
import io.ringkv.rpc.OperationType;
import io.ringkv.rpc.Reply;
import io.ringkv.rpc.Request;
import io.ringkv.server.fake.FakeReplica;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests reads that need no leader, and reads on a replica that is reopened meanwhile. */
class FrontendReplicaReadTest {
    @AutoClose
    private final FrontendHarness frontend = new FrontendHarness();

    @Test
    void servesASessionReadOnceTheReplicaIsFreshEnoughLeaderOrNot() {
        frontend.replica.loseLeadership(FakeReplica.OTHER);
        TestStream stream = frontend.stream();
        stream.send(sessionGet(1, 3));
        stream.send(sessionGet(2, 0));

        assertThat(stream.awaitReply().getId())
                .as("a read that asks for nothing")
                .isEqualTo(2);
        awaitWaiting(1);
        frontend.replica.state().applyForeign(2);
        assertThat(stream.waitingReplies()).isZero();
        frontend.replica.state().applyForeign(3);

        Reply fresh = stream.awaitReply();
        assertThat(fresh.getId()).isEqualTo(1);
        assertThat(fresh.getRevision()).isEqualTo(3);
        assertThat(frontend.replica.state().waiting()).isZero();
    }

    /** Guards against: a client that was told that a key is gone finds it again at a replica that is behind. */
    @Test
    void saysHowNewTheStateWasInWhichAWriteFoundNothingToDo() {
        frontend.replica.applyAtOnce().state().applyForeign(7);
        DeleteOp delete =
                DeleteOp.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

        Reply reply = frontend.execute(request(1, OperationType.OPERATION_TYPE_DELETE, delete)
                .setSession(5)
                .setSequence(1)
                .build());

        assertThat(reply.getCode()).isZero();
        assertThat(reply.getRevision()).isZero();
        assertThat(reply.getRevisionSeen()).isEqualTo(7);
    }

    @Test
    void refusesASessionReadWhoseReplicaStaysBehind() {
        Reply reply = frontend.execute(
                sessionGet(1, 3).toBuilder().setBudgetMillis(40).build());

        assertThat(reply.getCode()).isEqualTo(ErrorCode.REPLICA_BEHIND.number());
        assertThat(reply.getMessage()).contains("revision 3");
    }

    @Test
    void servesASessionReadOfALostRevisionOnlyAsAConfirmedLeader() throws Exception {
        try (FrontendHarness brief = new FrontendHarness(waitingBriefly())) {
            brief.replica.state().store(new byte[] {'k'}, new byte[] {1});
            Request.Builder lost = sessionGet(1, 1_000).toBuilder().setBudgetMillis(60_000);
            assertThat(brief.execute(lost.build()).getCode()).isZero();

            brief.barrier.refuse(ErrorCode.NOT_LEADER, null);
            assertThat(brief.execute(lost.build()).getCode()).isEqualTo(ErrorCode.NOT_LEADER.number());

            Request superseded = lost.setMinimumRevision(Long.MAX_VALUE).build();
            assertThat(brief.execute(superseded).getCode()).isEqualTo(ErrorCode.REPLICA_BEHIND.number());
        }
    }

    @Test
    void doesNotLetASessionReadWaitForAsLongAsItsClientWould() throws Exception {
        try (FrontendHarness brief = new FrontendHarness(waitingBriefly())) {
            brief.replica.loseLeadership(FakeReplica.OTHER);
            Request patient =
                    sessionGet(1, 3).toBuilder().setBudgetMillis(60_000).build();

            assertThat(brief.execute(patient).getCode()).isEqualTo(ErrorCode.REPLICA_BEHIND.number());
        }
    }

    @Test
    void usesOneCallbackForAllReadsThatWaitForFreshness() {
        TestStream stream = frontend.stream();
        for (int i = 1; i <= 20; i++) {
            stream.send(sessionGet(i, i));
        }
        stream.send(ClientFrame.newBuilder().setPing(5).build());
        stream.awaitPong(5);

        assertThat(frontend.replica.state().waiting()).isEqualTo(1);
        for (int i = 1; i <= 20; i++) {
            frontend.replica.state().applyForeign(i);
            assertThat(stream.awaitReply().getId()).isEqualTo(i);
        }
    }

    @Test
    void refusesWaitingSessionReadsWhenTheReplicaCloses() {
        TestStream stream = frontend.stream();
        stream.send(sessionGet(1, 3));
        awaitWaiting(1);

        frontend.replica.state().close();

        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.UNAVAILABLE.number());
    }

    @Test
    void doesNotReadAStateOpenedAfterTheReadCame() {
        // It may be behind what the barrier confirms: the old state had the key.
        frontend.replica.state().store(new byte[] {'k'}, new byte[] {1});
        frontend.barrier.hold();
        TestStream stream = frontend.stream();
        stream.send(get(1, "k"));
        awaitHeld(1);

        frontend.replica.reopen(TokenRange.fullCircle());
        frontend.onLoop(frontend.barrier::serveHeld);

        assertThat(stream.awaitReply().getCode()).isEqualTo(ErrorCode.REPLICA_FAILED.number());
    }

    @Test
    void servesAStaleReadWithoutTheBarrierAndClaimsNoAge() {
        frontend.barrier.refuse(ErrorCode.NOT_LEADER, null);
        frontend.replica.loseLeadership(null);
        frontend.replica.state().store(new byte[] {'k'}, new byte[] {1});

        Reply reply = frontend.execute(get(1, "k").toBuilder()
                .setConsistency(Consistency.CONSISTENCY_STALE)
                .build());

        assertThat(reply.getCode()).isZero();
        assertThat(reply.getStalenessMillis()).isZero();
    }

    @Test
    void saysHowOldAStaleReadMayBeWhenThatIsProved() {
        long provedAt = System.nanoTime() - 3_000_000_000L;
        frontend.freshness.set((replica, revision) -> OptionalLong.of(provedAt));
        Request stale = get(1, "k").toBuilder()
                .setConsistency(Consistency.CONSISTENCY_STALE)
                .build();

        assertThat(frontend.execute(stale).getStalenessMillis()).isGreaterThan(3_000);
        assertThat(frontend.execute(get(2, "k")).getStalenessMillis()).isZero();
    }

    private void awaitHeld(int count) {
        Await.until(count + " reads wait for the barrier", () -> frontend.barrier.held() == count);
    }

    private void awaitWaiting(int count) {
        Await.until(count + " callbacks wait", () -> frontend.replica.state().waiting() == count);
    }

    private static Request get(long id, String key) {
        GetOp get = GetOp.newBuilder().setKey(ByteString.copyFromUtf8(key)).build();
        return request(id, OperationType.OPERATION_TYPE_GET, get).build();
    }

    private static Request sessionGet(long id, long revision) {
        return get(id, "k").toBuilder()
                .setConsistency(Consistency.CONSISTENCY_SESSION)
                .setMinimumRevision(revision)
                .build();
    }

    private static FrontendSettings waitingBriefly() {
        FrontendSettings usual = FrontendHarness.SETTINGS;
        return new FrontendSettings(
                usual.streamCreditBytes(),
                usual.streamResultBytes(),
                usual.requestBytesMax(),
                usual.streamsMax(),
                usual.heartbeatMillis(),
                usual.idleTimeoutMillis(),
                usual.retryAfterMillis(),
                usual.sweepMillis(),
                30,
                usual.slowRequest(),
                usual.leaderlessMillis());
    }
}
